using Akka.Actor;
using Akka.Configuration;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Sqlite.Tests;

/// <summary>Peers of one actor system, which share a file. All of them stop and start again.</summary>
public sealed class RestartTests : IDisposable
{
    private const int Peers = 30;
    private readonly string _path = Path.GetTempFileName();

    [Fact]
    public async Task No_claim_should_be_lost_when_every_peer_restarts()
    {
        using var alice = KeyPair.Generate();
        var keys = Enumerable.Range(0, 50).Select(coin => $"coin {coin}").ToArray();
        await InNetworkAsync(peers =>
            Task.WhenAll(keys.Select(key => peers[0].ClaimAsync(key, "to Bob"u8.ToArray(), DateTimeOffset.UtcNow.AddDays(1), alice))));
        await InNetworkAsync(async peers =>
        {
            foreach (var key in keys)
            {
                var found = await peers[1].FindClaimAsync(key);
                Assert.Single(found.Claims);
                Assert.Equal((ClaimVerdict.Claimed, ClaimResult.MaxKeepers), (found.Verdict, found.Keepers));
            }
        });
    }

    [Fact]
    public async Task No_claim_should_be_lost_when_the_system_terminates_right_after_it()
    {
        const int Starts = 10;
        using var alice = KeyPair.Generate();
        for (var start = 0; start < Starts; start++)
            await InNetworkAsync(
                peers => peers[0].ClaimAsync($"coin {start}", "to Bob"u8.ToArray(), DateTimeOffset.UtcNow.AddDays(1), alice), count: 1);

        await InNetworkAsync(
            async peers =>
            {
                for (var start = 0; start < Starts; start++)
                    Assert.Single((await peers[0].FindClaimAsync($"coin {start}")).Claims);
            },
            count: 1);
    }

    public void Dispose() => File.Delete(_path);

    private async Task InNetworkAsync(Func<HyperTokenPeer[], Task> act, int count = Peers)
    {
        var system = ActorSystem.Create(
            "test", ConfigurationFactory.ParseString($"""hypertoken.claims.file = "{_path.Replace('\\', '/')}", akka.loglevel = WARNING""")
                .WithFallback(LongTimeouts.Queries));
        var peers = new HyperTokenPeer[count];
        for (var i = 0; i < count; i++)
        {
            peers[i] = await system.HyperToken().StartPeerAsync(new PeerOptions { Id = PeerId.Derive(1, (ulong)i) });
            await peers[i].JoinAsync(i == 0 ? [] : [peers[0].Contact]);
        }

        await act(peers);
        await system.Terminate();
    }
}
