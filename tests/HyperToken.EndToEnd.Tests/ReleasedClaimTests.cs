using Akka.Actor;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Three keepers of the latest release are replaced one by one, while coins are spent.</summary>
public sealed class ReleasedClaimTests : IDisposable
{
    private const int KeeperCount = 3, CoinsPerStep = 40;

    /// <summary>On a busy machine, a node that has just started can take seconds to answer.</summary>
    private const string Patient = """
        akka.loglevel = WARNING
        hypertoken { link.handshake-timeout = 30 s, kademlia { query-give-up = 20 s, ping-timeout = 20 s } }
        """;

    private readonly Keepers _keepers = new(KeeperCount);
    private readonly ActorSystem _system = ActorSystem.Create("shop", Patient);
    private readonly KeyPair _alice = KeyPair.Generate();
    private readonly List<string> _spent = [];

    [ReleasedTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_claim_should_be_lost_in_a_rolling_update(bool hasFiles)
    {
        for (var keeper = 0; keeper < KeeperCount; keeper++)
            await _keepers.StartAsync(keeper, ReleasedPrograms.Latest, hasFiles ? _keepers.FileOf(keeper) : []);

        for (var keeper = 0; keeper < KeeperCount; keeper++)
        {
            await SpendAndCheckAsync();
            _keepers[keeper].Terminate();
            Assert.Equal(0, await _keepers[keeper].ExitCodeAsync());
            await _keepers.StartAsync(keeper, AppContext.BaseDirectory, hasFiles ? _keepers.FileOf(keeper) : ["--claims-in-memory"]);
        }

        await using var shop = await JoinAsync();
        foreach (var coin in _spent)
        {
            var found = await shop.FindClaimAsync(coin);
            Assert.Equal((coin, ClaimVerdict.Claimed, KeeperCount), (coin, found.Verdict, found.Keepers));
        }

        Assert.Equal(ClaimVerdict.Contradicted, (await SpendAsync(shop, _spent[0], "to Eve"u8.ToArray())).Verdict);
        Assert.Equal(ClaimVerdict.Unclaimed, (await shop.FindClaimAsync("unspent")).Verdict);
    }

    [ReleasedFact]
    public async Task Records_should_work_once_most_keepers_are_updated()
    {
        for (var keeper = 0; keeper < KeeperCount; keeper++)
            await _keepers.StartAsync(keeper, keeper == 0 ? ReleasedPrograms.Latest : AppContext.BaseDirectory, _keepers.FileOf(keeper));

        await using var shop = await JoinAsync();
        await Poll.UntilAsync(
            async () => await shop.FindClaimAsync("unspent") is { Verdict: ClaimVerdict.Unclaimed, Answers: KeeperCount },
            () => "no verdict");
        for (byte value = 1; value <= 3; value++)
            await shop.PutRecordAsync("status", new[] { value }, TimeSpan.FromDays(1), _alice);

        Assert.Equal([3], (await shop.GetRecordAsync(_alice.Id, "status"))!.Value.ToArray());
        Assert.Equal(KeeperCount, (await SpendAsync(shop, "coin", "to Bob"u8.ToArray())).Keepers);
    }

    public void Dispose()
    {
        _system.Dispose();
        _keepers.Dispose();
        _alice.Dispose();
    }

    /// <summary>A released keeper refuses claims that come fast, so each is repeated until all keepers have it.</summary>
    private async Task SpendAndCheckAsync()
    {
        await using var shop = await JoinAsync();
        foreach (var coin in _spent)
            Assert.Single((await shop.FindClaimAsync(coin)).Claims);

        for (var i = 0; i < CoinsPerStep; i++)
        {
            _spent.Add($"coin {_spent.Count}");
            ClaimResult? result = null;
            await Poll.UntilAsync(
                async () => (result = await SpendAsync(shop, _spent[^1], "to Bob"u8.ToArray())).Keepers == KeeperCount, () => $"{result}");
        }

        await shop.LeaveAsync();
    }

    private Task<ClaimResult> SpendAsync(HyperTokenPeer shop, string coin, byte[] payee) =>
        shop.ClaimAsync(coin, payee, DateTimeOffset.UtcNow.AddDays(1), _alice);

    private async Task<HyperTokenPeer> JoinAsync()
    {
        var peer = await _system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
        await peer.JoinAsync(await peer.IntroduceAsync($"ws://{_keepers.AddressOf(0)}/overlay"));
        return peer;
    }
}
