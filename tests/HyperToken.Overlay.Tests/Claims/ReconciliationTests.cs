using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Wire;
using static HyperToken.Overlay.Tests.Claims.ClaimWorld;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Keepers end with the same claims, and pay only for their differences.</summary>
public sealed class ReconciliationTests
{
    /// <summary>About what a WebSocket, TLS and TCP add to a frame.</summary>
    private const int FrameOverhead = 100;

    private readonly ClaimWorld _world = new();

    [Theory]
    [InlineData(10_000, false)]
    [InlineData(10_000, true)]
    [InlineData(60_000, false)]
    public void Idle_keepers_should_need_under_100_bytes_a_second_whatever_they_keep(int claims, bool areFullAndDifferent)
    {
        _world.Settings = _world.Settings with { MaxKeys = areFullAndDifferent ? claims : int.MaxValue };
        StartWith(Unsigned(0, claims), Unsigned(areFullAndDifferent ? claims / 2 : 0, claims));

        Assert.InRange(BytesPerSecond(TimeSpan.FromMinutes(10)), 1, 100);
    }

    [Fact]
    public void Claims_that_expire_should_not_make_equal_stores_differ_although_clocks_do()
    {
        Claim[] claims = [.. Unsigned(0, 5000).Select((claim, index) => Unsigned(claim.Key, until: 600 + (index / 5)))];
        var keepers = StartWith(claims, claims);
        keepers[0].Use(peer => peer.TimeOrigin += TimeSpan.FromSeconds(9));

        Assert.InRange(BytesPerSecond(TimeSpan.FromMinutes(15)), 1, 100);
        Assert.All(keepers, keeper => Assert.InRange(keeper.Keys, 1, 2500));
    }

    [Fact]
    public void A_few_differences_among_many_claims_should_cost_a_few_kilobytes_each()
    {
        var bytes = 0L;
        _world.Network.Sent = (_, frame) => bytes += BytesOf(frame);

        var keepers = StartWith(
            [.. Unsigned(0, 30_000), _world.Sign(Coin(-1)), _world.Sign(Coin(-2))], [.. Unsigned(0, 30_000), _world.Sign(Coin(-3))]);

        Assert.All(keepers, keeper => Assert.Equal(30_003, keeper.Keys));
        Assert.InRange(bytes, 1, 40_000);
    }

    [Fact]
    public void A_newcomer_should_fetch_each_claim_once_however_many_neighbours_have_it()
    {
        Claim[] claims = [.. Enumerable.Range(0, 1500).Select(each => _world.Sign(Coin(each)))];
        var keepers = StartWith(claims, claims, claims, claims);
        var fetches = 0;
        _world.Network.Sent = (_, frame) => fetches += frame is FindClaimsFrame find && RequestNumbers.IsFetch(find.Request) ? 1 : 0;

        var newcomer = _world.Start(1, through: keepers[0])[0];

        Assert.Equal((claims.Length, claims.Length), (newcomer.Keys, fetches));
    }

    [Fact]
    public void Full_keepers_should_still_find_a_contradiction_between_them()
    {
        _world.Settings = _world.Settings with { MaxKeys = 200 };

        var keepers = StartWith(
            [_world.Sign(Coin(-1), value: 1), .. Unsigned(0, 199)], [_world.Sign(Coin(-1), value: 2), .. Unsigned(500, 199)]);

        Assert.All(keepers, keeper => Assert.Equal([Coin(-1)], keeper.Contradicted));
    }

    [Fact]
    public void A_flood_that_gives_each_keeper_other_claims_should_not_fill_them_through_each_other()
    {
        _world.Settings = new ClaimSettings { MaxKeys = 160 };
        var keepers = _world.Start(12);
        foreach (var (index, keeper) in keepers.Index())
            keeper.Preload(Enumerable.Range(80 * index, 80).Select(each => _world.Sign(Coin(each))));

        _world.Spend(keepers[0], Coin(-1));
        _world.Network.RunFor(TimeSpan.FromMinutes(30));

        Assert.All(keepers, keeper => Assert.InRange(keeper.Keys, 100, 128));
        Assert.Equal(ClaimVerdict.Claimed, _world.Spend(_world.Start(1, through: keepers[0])[0], Coin(-2)).Verdict);
    }

    [Fact]
    public void A_small_open_network_that_is_over_half_full_should_still_catch_up_repair_and_hand_over()
    {
        _world.Settings = new ClaimSettings { MaxKeys = 100 };
        Claim[] claims = [.. Enumerable.Range(0, 70).Select(each => _world.Sign(Coin(each)))];
        var keepers = StartWith(claims, claims, []);
        keepers[0].Preload([_world.Sign(Coin(-1))]);

        keepers[0].SetDraining(true);
        _world.Network.RunFor(TimeSpan.FromSeconds(5));

        Assert.True(keepers[0].Holding.IsSettled);
        _world.Network.RunFor(TimeSpan.FromMinutes(2));
        Assert.Equal(ClaimVerdict.Claimed, _world.Find(keepers[2], Coin(-1)).Verdict);
    }

    [Fact]
    public void A_hand_over_whose_pulls_keep_failing_should_end()
    {
        var keepers = _world.Start(2);
        keepers[0].Preload([_world.Sign(Coin(1))]);
        _world.Validator = _ => MessageVerdict.Ignore;
        keepers[1].Leave();
        _world.Start(1, through: keepers[0]);

        keepers[0].SetDraining(true);
        _world.Network.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal((Successors.None, 1), (keepers[0].Holding.Successors, keepers[0].Holding.LastCopies));
    }

    [Fact]
    public void A_draining_keeper_that_repeats_its_list_with_each_question_should_get_its_confirmation()
    {
        var claim = _world.Sign(Coin(1));
        var keepers = StartWith([claim], [claim]);
        var outcomes = new List<ClaimOutcome>();
        _world.Network.Sent = (_, frame) =>
            outcomes.AddRange(frame is KeptClaimsFrame { Request: ulong.MaxValue - 1 } response ? [response.Outcome] : []);

        Frame[] frames = [new ClaimDigestFrame([new(claim.Key, claim.Tag)]), new FindClaimsFrame(ulong.MaxValue - 1, claim.Key)];
        for (var attempt = 0; attempt < 2; attempt++)
        {
            foreach (var frame in frames)
                keepers[1].Node.Do(peer => peer.Receive(keepers[0].Node.Contact, frame, _world.Network.Now));

            _world.Network.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([ClaimOutcome.Busy, ClaimOutcome.Kept], outcomes);
    }

    [Fact]
    public void An_author_that_is_allowed_again_should_get_its_claims_back()
    {
        var keepers = _world.Start(2);
        SetBanned(true);
        _world.Spend(keepers[0], Coin(1));
        _world.Network.RunFor(TimeSpan.FromMinutes(3));
        Assert.Equal(0, keepers[1].Keys);

        SetBanned(false);
        _world.Network.RunFor(TimeSpan.FromMinutes(2));
        Assert.Equal(1, keepers[1].Keys);

        void SetBanned(bool isBanned) => keepers[1].Store.Transact(() => keepers[1].Store.SetBanned(Make.Alice.Id, isBanned), default);
    }

    [Fact]
    public void Keys_that_differ_only_in_their_last_bits_should_be_reconciled()
    {
        var prefix = Coin(1).ToByteArray();
        Claim[] claims =
            [.. Enumerable.Range(0, 1200).Select(each => _world.Sign(new PeerId([.. prefix[..30], (byte)(each >> 8), (byte)each])))];

        var keepers = StartWith(claims, []);

        Assert.Equal(claims.Length, keepers[1].Keys);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(100, 100)]
    [InlineData(3, 200)]
    public void Two_networks_that_one_peer_joins_should_find_all_coins_of_both_within_a_minute(int size, int otherSize)
    {
        Keeper[][] networks = [_world.Start(size), _world.Start(otherSize)];
        _world.Network.RunFor(TimeSpan.FromMinutes(3));
        PeerId[] coins = [.. Enumerable.Range(0, 50).Select(Coin)];
        Assert.All(coins.Index(), each =>
            Assert.Equal(ClaimVerdict.Claimed, _world.Spend(networks[each.Index % 2][^1], each.Item).Verdict));

        _world.Add().Join(networks[0][1], networks[1][1]);
        _world.Network.RunFor(TimeSpan.FromSeconds(55));

        Assert.All(networks, side => Assert.All(_world.Find(side[2], coins), found => Assert.Equal(ClaimVerdict.Claimed, found.Verdict)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Claims_should_follow_a_network_that_grows_a_hundredfold_at_once()
    {
        var first = _world.Start(2);
        PeerId[] coins = [.. Enumerable.Range(0, 50).Select(Coin)];
        _world.Spend(first[0], coins.Select(coin => _world.Sign(coin)));

        Keeper[] newcomers = [.. Enumerable.Range(0, 200).Select(_ => _world.Add())];
        Array.ForEach(newcomers, keeper => keeper.Join(first));
        _world.Network.RunFor(TimeSpan.FromSeconds(55));

        Assert.All(_world.Find(newcomers[0], coins), found => Assert.Equal(ClaimVerdict.Claimed, found.Verdict));
    }

    private static int BytesOf(Frame frame) =>
        frame.Kind is (>= FrameKind.KeepClaim and <= FrameKind.ClaimDigest) or >= FrameKind.CompareClaims
            ? FrameCodec.LengthOf(frame) + FrameOverhead
            : 0;

    /// <summary>Signing takes long, and keepers verify only what they fetch.</summary>
    private static IEnumerable<Claim> Unsigned(int first, int count) =>
        Enumerable.Range(first, count).Select(each => Unsigned(Coin(each), 86_400));

    private static Claim Unsigned(PeerId key, long until) => Claim.FromWire(key, until, new byte[8], Make.Alice.PublicKey, new byte[64]);

    private Keeper[] StartWith(params IEnumerable<Claim>[] claims)
    {
        var keepers = Array.ConvertAll(claims, _ => _world.Add());
        foreach (var (keeper, own) in keepers.Zip(claims))
        {
            keeper.Preload(own);
            keeper.Join(keepers[0]);
        }

        _world.Network.RunFor(TimeSpan.FromMinutes(5));
        return keepers;
    }

    /// <summary>What each of two keepers sends and receives.</summary>
    private double BytesPerSecond(TimeSpan time)
    {
        var bytes = 0L;
        _world.Network.Sent = (_, frame) => bytes += BytesOf(frame);
        _world.Network.RunFor(time);
        return bytes / time.TotalSeconds;
    }
}
