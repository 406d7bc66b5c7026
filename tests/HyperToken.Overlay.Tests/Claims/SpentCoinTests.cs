using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using static HyperToken.Overlay.Claims.ClaimVerdict;
using static HyperToken.Overlay.Tests.Claims.ClaimWorld;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>The verdicts of keepers that are full, silent, new or without a file.</summary>
public sealed class SpentCoinTests
{
    private readonly ClaimWorld _world = new();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(40)]
    public void A_coin_should_be_unclaimed_then_claimed_then_contradicted(int count)
    {
        var keepers = _world.Start(count);

        ClaimResult[] results =
        [
            _world.Find(keepers[0], Coin(1)),
            _world.Spend(keepers[^1], Coin(1)),
            _world.Find(keepers[0], Coin(1)),
            _world.Spend(keepers[0], Coin(1), value: 2),
            _world.Find(keepers[^1], Coin(1)),
        ];

        Assert.Equal([Unclaimed, Claimed, Claimed, Contradicted, Contradicted], results.Select(result => result.Verdict));
        Assert.All(results, result => Assert.Null(result.Reason));
    }

    [Fact]
    public void A_flood_should_be_refused_and_evict_no_coin()
    {
        _world.Settings = _world.Settings with { MaxKeys = 100 };
        var keepers = _world.Start(3);
        PeerId[] coins = [.. Enumerable.Range(0, 30).Select(Coin)];
        _world.Spend(keepers[0], coins.Select(coin => _world.Sign(coin)));

        var flood = _world.Spend(
            keepers[1], Enumerable.Range(100, 600).Select(each => _world.Sign(Coin(each), 1, TimeSpan.FromMinutes(3))));
        var whileFull = _world.Find(keepers[2], [coins[0], Coin(99)]);
        _world.Network.RunFor(TimeSpan.FromMinutes(5));

        Assert.All(_world.Spend(keepers[2], coins.Select(coin => _world.Sign(coin, value: 2))), again => Assert.True(again.IsConflict));
        Assert.Equal((Undecided, ClaimOutcome.Full), (flood[^1].Verdict, flood[^1].Refusal));
        Assert.Equal([Claimed, Undecided], whileFull.Select(result => result.Verdict));
        Assert.Equal("It takes 2 of 3 keepers, but 0 can confirm this: 3 full.", whileFull[1].Reason);
        Assert.Equal(Unclaimed, _world.Find(keepers[2], Coin(99)).Verdict);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(120)]
    public void Two_keepers_that_stall_in_turn_should_decide_nothing(int secondsBeforeEachClaim)
    {
        var keepers = _world.Start(2);
        var verdicts = new List<ClaimVerdict>();

        foreach (var (stalled, other) in keepers.Zip(keepers.Reverse()))
        {
            stalled.Node.Stall();
            other.Node.Resume();
            _world.Network.RunFor(TimeSpan.FromSeconds(secondsBeforeEachClaim));
            verdicts.Add(_world.Spend(other, Coin(1), value: (byte)verdicts.Count).Verdict);
        }

        Assert.Equal(Undecided, verdicts[0]);
        Assert.NotEqual(Claimed, verdicts[1]);
    }

    [Theory]
    [InlineData(1, Claimed)]
    [InlineData(2, Undecided)]
    public void A_keeper_that_has_vanished_should_count_for_ten_minutes_unless_the_size_is_stated(int networkSize, ClaimVerdict afterwards)
    {
        _world.Settings = _world.Settings with { NetworkSize = networkSize };
        var keepers = _world.Start(2);
        keepers[1].Node.Crash();

        var atOnce = _world.Spend(keepers[0], Coin(1));
        _world.Network.RunFor(TimeSpan.FromMinutes(9));
        var later = _world.Spend(keepers[0], Coin(2));
        _world.Network.RunFor(TimeSpan.FromMinutes(2));

        Assert.Equal((Undecided, Undecided, 1), (atOnce.Verdict, later.Verdict, later.SilentKeepers));
        Assert.Equal("It takes 2 of 2 keepers, but 1 can confirm this: 1 silent.", later.Reason);
        Assert.Equal(afterwards, _world.Spend(keepers[0], Coin(3)).Verdict);
    }

    [Fact]
    public void A_keeper_that_has_left_should_not_count()
    {
        var keepers = _world.Start(2);
        keepers[1].Leave();
        _world.Network.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(Claimed, _world.Spend(keepers[0], Coin(1)).Verdict);
    }

    [Fact]
    public void One_crash_among_three_should_stop_nothing_even_during_a_restart_of_another()
    {
        var keepers = _world.Start(3);
        _world.Spend(keepers[0], Coin(1));
        keepers[2].Node.Crash();
        Assert.Equal(Claimed, _world.Spend(keepers[0], Coin(2)).Verdict);

        keepers[1].Restart(keepsDisk: true);
        keepers[1].Join(keepers);
        _world.Network.RunUntilSettled(() => keepers[1].IsReady);

        Assert.Equal([Claimed, Claimed, Unclaimed], _world.Find(keepers[0], [Coin(1), Coin(2), Coin(3)]).Select(each => each.Verdict));
    }

    [Fact]
    public void The_first_keeper_that_is_back_should_wait_for_those_that_its_file_remembers()
    {
        var keepers = _world.Start(3);
        _world.Find(keepers[0], Coin(0));
        keepers[0].Node.Crash();
        Assert.Equal(Claimed, _world.Spend(keepers[1], Coin(1)).Verdict);
        Array.ForEach(keepers, keeper => keeper.Node.Crash());

        keepers[0].Restart(keepsDisk: true);
        keepers[0].Join();
        _world.Network.RunFor(TimeSpan.FromSeconds(30));
        Assert.Equal(Undecided, _world.Find(keepers[0], Coin(1)).Verdict);

        var visitors = _world.Start(5, through: keepers[0]);
        Assert.Equal(Undecided, _world.Find(visitors[0], Coin(1)).Verdict);
        Array.ForEach(visitors, visitor => visitor.Leave());
        _world.Network.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal(Undecided, _world.Find(keepers[0], Coin(1)).Verdict);

        foreach (var keeper in keepers[1..])
        {
            keeper.Restart(keepsDisk: true);
            keeper.Join(keepers[0]);
        }

        _world.Network.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(Claimed, _world.Find(keepers[0], Coin(1)).Verdict);
    }

    [Fact]
    public void Newcomers_should_not_outvote_the_keepers_that_stall()
    {
        var keepers = _world.Start(3);
        keepers[0].Node.Drops = _ => true;
        Assert.Equal(Claimed, _world.Spend(keepers[1], Coin(1)).Verdict);
        keepers[1].Node.Stall();
        keepers[2].Node.Stall();
        keepers[0].Node.Drops = null;
        _world.Network.RunFor(TimeSpan.FromMinutes(2));

        var newcomers = _world.Start(5, through: keepers[0]);

        Assert.Equal(Undecided, _world.Spend(newcomers[0], Coin(1), value: 2).Verdict);
    }

    [Theory]
    [InlineData(5, 2, 5)]
    [InlineData(7, 3, 12)]
    [InlineData(19, 8, 6)]
    [InlineData(19, 9, 25)]
    [InlineData(30, 12, 8)]
    [InlineData(40, 15, 20)]
    public void Newcomers_should_not_make_a_majority_of_the_smaller_side_of_a_partition(int count, int smallerCount, int newcomerCount)
    {
        var keepers = _world.Start(count);
        var larger = keepers[smallerCount..].Select(keeper => keeper.Node).ToHashSet();
        _world.Network.CanReach = (one, other) => larger.Contains(one) == larger.Contains(other);
        _world.Network.RunFor(TimeSpan.FromMinutes(2));
        Claim[] spendings = [.. Enumerable.Range(0, 10).Select(each => _world.Sign(Coin(each)))];
        var spent = _world.Spend(keepers[^1], spendings).Where(result => result.Verdict == Claimed).ToArray();

        Keeper[] newcomers = [.. Enumerable.Range(0, newcomerCount).Select(_ => _world.Add())];
        Array.ForEach(newcomers, newcomer => newcomer.Join(keepers[0]));
        _world.Network.RunFor(TimeSpan.FromMinutes(2));

        Assert.NotEmpty(spent);
        var again = _world.Spend(newcomers[0], spent.Select(result => _world.Sign(result.Key, value: 2)));
        Assert.All(again, result => Assert.Equal(Undecided, result.Verdict));
    }

    [Fact]
    public void A_newcomer_without_room_for_the_claims_should_not_vote()
    {
        var old = _world.Start(1)[0];
        _world.Spend(old, Enumerable.Range(0, 20).Select(each => _world.Sign(Coin(each))));
        _world.Settings = _world.Settings with { MaxKeys = 10 };
        var newcomers = _world.Start(2, through: old);

        old.Node.Stall();

        Assert.All(_world.Find(newcomers[0], Enumerable.Range(0, 20).Select(Coin)), result => Assert.Equal(Undecided, result.Verdict));
    }

    [Fact]
    public void The_keepers_next_in_line_should_not_vote_for_those_that_all_stall()
    {
        var keepers = _world.Start(70).OrderBy(keeper => Coin(1).DistanceTo(keeper.Node.Id)).ToArray();
        Assert.Equal(Claimed, _world.Spend(keepers[^1], Coin(1)).Verdict);

        foreach (var holder in keepers.Where(keeper => keeper.Keys > 0))
            holder.Node.Stall();

        for (var minute = 0; minute < 8; minute++)
        {
            Assert.Equal(Undecided, _world.Find(keepers[^1], Coin(1)).Verdict);
            _world.Network.RunFor(TimeSpan.FromSeconds(50));
        }
    }

    [Fact]
    public void Claiming_should_be_refused_while_no_keeper_has_a_file()
    {
        _world.HasFiles = false;
        var keepers = _world.Start(3);

        var refused = _world.Spend(keepers[0], Coin(1));

        Assert.Equal((Undecided, ClaimOutcome.NoFile, true), (refused.Verdict, refused.Refusal, refused.IsWithheld));
        Assert.Contains("hypertoken.claims.in-memory = on", refused.Reason);
        Assert.All(keepers, keeper => Assert.Equal(0, keeper.Keys));
        Assert.Equal((Undecided, refused.Reason), _world.Find(keepers[0], Coin(1)) is var found ? (found.Verdict, found.Reason) : default);

        _world.HasFiles = true;
        _world.Start(1, through: keepers[0]);
        Assert.Equal(Claimed, _world.Spend(keepers[0], Coin(1)).Verdict);
    }

    [Fact]
    public void Memory_should_do_if_it_is_chosen_by_name()
    {
        _world.HasFiles = false;
        _world.Settings = _world.Settings with { IsInMemory = true };
        var keepers = _world.Start(3);

        Assert.Equal(Claimed, _world.Spend(keepers[0], Coin(1)).Verdict);
    }

    [Fact]
    public void A_claim_should_not_be_confirmed_while_the_disks_fail()
    {
        var keepers = _world.Start(3);
        _world.Spend(keepers[0], Coin(1));
        keepers[0].Disk!.Fails = keepers[1].Disk!.Fails = true;

        Assert.Equal(Undecided, _world.Spend(keepers[0], Coin(2)).Verdict);
        Assert.Equal(Claimed, _world.Find(keepers[0], Coin(1)).Verdict);
        Assert.Equal([1, 1, 2], keepers.Select(keeper => keeper.Keys));

        keepers[0].Disk!.Fails = keepers[1].Disk!.Fails = false;
        _world.Network.RunFor(TimeSpan.FromMinutes(3));
        Assert.Equal(Claimed, _world.Find(keepers[0], Coin(2)).Verdict);
    }

    [Fact]
    public void A_damaged_claim_should_not_count_as_none_and_should_be_fetched_again()
    {
        var keepers = _world.Start(3);
        _world.Spend(keepers[0], Coin(1));
        keepers[2].Node.Stall();
        keepers[0].Disk!.Damaged.Add(Coin(1));
        keepers[1].Disk!.Damaged.Add(Coin(1));

        Assert.Equal(Undecided, _world.Find(keepers[0], Coin(1)).Verdict);

        keepers[2].Node.Resume();
        _world.Network.RunFor(TimeSpan.FromSeconds(30));
        Assert.Equal((Claimed, 3), _world.Find(keepers[0], Coin(1)) is var found ? (found.Verdict, found.Keepers) : default);
    }

    [Fact]
    public void A_stranger_that_claims_a_coin_first_should_not_spoil_its_payment()
    {
        var strangers = _world.Start(1)[0];
        _world.Validator = claim => claim.Author == Make.Alice.Id ? MessageVerdict.Accept : MessageVerdict.Reject("It is Alice's coin.");
        var keepers = _world.Start(3, through: strangers);

        var stolen = _world.Spend(strangers, [_world.Sign(Coin(1), author: Make.Bob)])[0];
        var paid = _world.Spend(keepers[0], Coin(1));
        _world.Network.RunFor(TimeSpan.FromMinutes(5));

        Assert.Equal((Undecided, ClaimOutcome.Rejected), (stolen.Verdict, stolen.Refusal));
        Assert.Equal([Claimed, Claimed], [paid.Verdict, _world.Find(keepers[1], Coin(1)).Verdict]);
        Assert.All(keepers, keeper => Assert.Empty(keeper.Contradicted));
        Assert.Equal(Contradicted, _world.Spend(keepers[2], Coin(1), value: 2).Verdict);
    }

    [Fact]
    public void A_claim_that_the_validator_cannot_judge_should_leave_its_key_undecided()
    {
        var isDown = false;
        _world.Validator = claim => isDown && claim.Value.Span[0] == 1 ? MessageVerdict.Ignore : MessageVerdict.Accept;
        var keepers = _world.Start(3);
        _world.Spend(keepers[0], Coin(1), value: 1);

        isDown = true;

        Assert.Equal(Undecided, _world.Find(keepers[1], Coin(1)).Verdict);
        Assert.Equal(Undecided, _world.Spend(keepers[1], Coin(1), value: 2).Verdict);
    }
}
