using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using static HyperToken.Overlay.Claims.ClaimVerdict;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>The promises of a network of keepers about the application's records.</summary>
public sealed class NamedRecordTests
{
    private const string Name = "status";

    private static readonly PeerId Key = NamedRecordKey.Of(Make.Alice.Id, Name);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ClaimWorld _world = new();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(40)]
    public void Everybody_should_get_the_newest_version_and_nobody_an_alarm(int count)
    {
        var keepers = _world.Start(count);
        Assert.Equal((Unclaimed, null), _world.Get(keepers[0], Name));

        for (byte value = 1; value <= 3; value++)
        {
            var put = _world.Put(keepers[value % count], Name, value);
            Assert.Equal((Claimed, Math.Min(count, ClaimResult.MaxKeepers)), (put.Verdict, put.Keepers));
            Assert.Equal((Claimed, value), _world.Get(keepers[^1], Name));
        }

        _world.Network.RunFor(Minute);
        Assert.Equal(Unclaimed, _world.Ask(keepers[0], NamedRecordCall.Get(Make.Bob.Id, Name)).Verdict);
        Assert.All(keepers, keeper => Assert.Equal(0, keeper.Node.Counters.ClaimConflicts));
    }

    [Fact]
    public void The_newest_version_should_survive_a_change_of_all_keepers()
    {
        var keepers = _world.Start(3);
        _world.Put(keepers[0], Name, 1);
        _world.Put(keepers[0], Name, 2);

        foreach (var leaving in keepers)
        {
            _world.Start(1, through: leaving);
            leaving.SetDraining(true);
            _world.Network.RunUntilSettled(() => leaving.Holding.IsSettled);
            leaving.Leave();
            _world.Network.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.Equal((Claimed, 2), _world.Get(_world.Alive[0], Name));
    }

    [Fact]
    public void An_author_whose_clock_was_set_back_should_still_replace_its_record()
    {
        var keepers = _world.Start(3);
        Array.ForEach(keepers, keeper => SetClock(keeper, TimeSpan.FromDays(10)));
        var first = _world.Put(keepers[0], Name, 1).Claims[0];

        SetClock(keepers[1], TimeSpan.FromDays(5));
        var second = _world.Put(keepers[1], Name, 2);

        Assert.Equal((Claimed, first.Record!.Version + 1), (second.Verdict, second.Claims[0].Record!.Version));
        Assert.Equal((Claimed, 2), _world.Get(keepers[2], Name));
    }

    [Fact]
    public void A_put_whose_value_has_ended_by_the_keepers_clocks_should_not_be_confirmed()
    {
        var keepers = _world.Start(3);
        Array.ForEach(keepers[1..], keeper => SetClock(keeper, TimeSpan.FromDays(1)));
        _world.Put(keepers[1], Name, 1);

        var put = _world.Put(keepers[0], Name, 2, TimeSpan.FromHours(1));

        Assert.Equal((Undecided, ClaimOutcome.Ended), (put.Verdict, put.Refusal));
    }

    [Fact]
    public void A_reader_whose_clock_is_ahead_should_not_take_a_record_for_ended()
    {
        var keepers = _world.Start(3);
        _world.Put(keepers[1], Name, 1);
        _world.Put(keepers[1], Name, 2, TimeSpan.FromHours(1));

        SetClock(keepers[0], TimeSpan.FromHours(2));

        Assert.Equal((Undecided, null), _world.Get(keepers[0], Name));
    }

    [Fact]
    public void Two_values_with_one_version_should_converge()
    {
        Keeper[] keepers = [_world.Add(), _world.Add(), _world.Add()];
        Claim[] rivals = [.. Enumerable.Range(1, 3).Select(value => Make.Record(Name, version: 7, (byte)value, until: 3600))];
        foreach (var (keeper, rival) in keepers.Zip(rivals))
        {
            keeper.Preload([rival]);
            keeper.Join(keepers[0]);
        }

        _world.Network.RunFor(3 * Minute);

        var winner = rivals.MaxBy(rival => rival.Tag.High)!;
        Assert.All(keepers, keeper => Assert.Equal(winner.Tag, Assert.Single(keeper.Stored(Key)).Tag));
        Assert.All(keepers, keeper => Assert.Empty(keeper.Contradicted));
    }

    [Fact]
    public void An_older_version_should_not_come_back_after_a_shorter_one()
    {
        var keepers = _world.Start(3);
        _world.Put(keepers[0], Name, 1);
        keepers[2].Node.Crash();
        Assert.Equal(Claimed, _world.Put(keepers[0], Name, 2, Minute).Verdict);

        _world.Network.RunFor(3 * Minute);
        keepers[2].Restart(keepsDisk: true);
        keepers[2].Join(keepers[0]);
        _world.Network.RunFor(3 * Minute);

        Assert.All(keepers, keeper => Assert.Equal((Unclaimed, null), _world.Get(keeper, Name)));
        Assert.All(keepers, keeper => Assert.Equal(2, Assert.Single(keeper.Stored(Key)).Value.Span[0]));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(long.MaxValue / 2)]
    public void A_put_should_replace_and_outlive_a_version_that_came_after_its_read(long version)
    {
        var keepers = _world.Start(3);
        var rival = Make.Record(Name, version, value: 1, until: 100_000);
        keepers[1].Node.Drops = frame =>
        {
            if (frame is KeepClaimFrame)
                keepers[1].Preload([rival]);

            return false;
        };

        var put = _world.Put(keepers[0], Name, 2, TimeSpan.FromHours(1));

        Assert.Equal((Claimed, 3, rival.Until), (put.Verdict, put.Keepers, put.Claims[0].Until));
        Assert.Equal((Claimed, 2), _world.Get(keepers[1], Name));
    }

    [Fact]
    public void A_put_should_outlive_an_undecided_one_that_no_keeper_shows()
    {
        var keepers = _world.Start(3);
        keepers[0].Disk!.Fails = keepers[1].Disk!.Fails = true;
        var undecided = _world.Put(keepers[0], Name, 1);
        keepers[2].Node.Crash();
        keepers[0].Disk!.Fails = keepers[1].Disk!.Fails = false;
        _world.Network.RunFor(2 * ClaimStore.PauseAfterFailure);

        var put = _world.Put(keepers[0], Name, 2, Minute);

        Assert.Equal((Undecided, Claimed), (undecided.Verdict, put.Verdict));
        Assert.True(put.Claims[0].Until >= Assert.Single(keepers[2].Stored(Key)).Until);
    }

    [Fact]
    public void A_minority_should_neither_put_nor_get()
    {
        var keepers = _world.Start(3);
        _world.Put(keepers[0], Name, 1);
        keepers[1].Node.Drops = keepers[2].Node.Drops = _ => true;

        var put = _world.Put(keepers[0], Name, 2);

        Assert.Equal((Undecided, "It takes 2 of 3 keepers, but 1 can confirm this: 2 silent."), (put.Verdict, put.Reason));
        Assert.Equal((Undecided, null), _world.Get(keepers[0], Name));
        Assert.Equal((Undecided, null), _world.Get(keepers[0], "never put"));
        Assert.Equal(1, Assert.Single(keepers[0].Stored(Key)).Value.Span[0]);
    }

    [Fact]
    public void Full_keepers_should_replace_a_record_but_take_no_further_one()
    {
        _world.Settings = _world.Settings with { MaxKeys = 1 };
        var keepers = _world.Start(3);
        _world.Put(keepers[0], Name, 1);

        Assert.Equal(Claimed, _world.Put(keepers[0], Name, 2).Verdict);
        Assert.Equal((Claimed, 2), _world.Get(keepers[1], Name));
        Assert.Equal(ClaimOutcome.Full, _world.Put(keepers[0], Name, 3, length: 100).Refusal);
        Assert.Equal(ClaimOutcome.Full, _world.Put(keepers[0], "other", 1).Refusal);
        Assert.Equal((Undecided, null), _world.Get(keepers[1], "other"));
    }

    [Fact]
    public void A_put_should_be_withheld_if_no_keeper_has_a_file()
    {
        _world.HasFiles = false;
        var keepers = _world.Start(3);

        var put = _world.Put(keepers[0], Name, 1);

        Assert.Equal((true, ClaimOutcome.NoFile), (put.IsWithheld, put.Refusal));
        Assert.All(keepers, keeper => Assert.Equal(0, keeper.Keys));
    }

    [Fact]
    public void A_claim_should_not_reach_the_key_of_a_record()
    {
        var keepers = _world.Start(3);
        _world.Put(keepers[0], Name, 1);
        var claim = _world.Sign(Key, value: 9, author: Make.Bob);

        var own = _world.Spend(keepers[0], [claim])[0];
        keepers[0].Node.Send(keepers[1].Node.Contact, new KeepClaimFrame(1, claim));
        _world.Network.RunFor(Minute);

        Assert.Equal((true, ClaimOutcome.Rejected), (own.IsWithheld, own.Refusal));
        Assert.Equal(1, keepers[1].Node.Counters.ClaimsRefused);
        Assert.Empty(_world.Find(keepers[0], Key).Claims);
        Assert.Equal((Claimed, 1), _world.Get(keepers[1], Name));
        Assert.Null(ConflictCodec.Read(ConflictCodec.Write([Make.Record(Name, 1, value: 1), Make.Record(Name, 2, value: 2)])));
    }

    [Fact]
    public void The_validator_should_judge_records_and_an_author_replace_one_that_it_rejects_by_now()
    {
        var rejected = 9;
        _world.Validator = claim => claim.RecordName == Name && claim.Value.Span[0] != rejected
            ? MessageVerdict.Accept
            : MessageVerdict.Reject("no status");
        var keepers = _world.Start(3);

        Assert.Equal("The validator has rejected the record: no status", _world.Put(keepers[0], "other", 1).Reason);
        Assert.Equal(Claimed, _world.Put(keepers[0], Name, 1).Verdict);
        rejected = 1;
        Assert.Equal((Undecided, null), _world.Get(keepers[1], Name));
        Assert.Equal(Claimed, _world.Put(keepers[1], Name, 2, 2 * Minute).Verdict);
        Assert.Equal((Claimed, 2), _world.Get(keepers[2], Name));
    }

    [Fact]
    public void A_keeper_that_knows_no_records_should_get_none_and_have_no_vote()
    {
        var keepers = _world.Start(3);
        var recordsSent = 0;
        PlayReleased(keepers[2]);
        Assert.Equal((Claimed, 2), _world.Put(keepers[0], Name, 1) is var put ? (put.Verdict, put.Keepers) : default);

        PlayReleased(keepers[1]);
        Assert.Equal(Undecided, _world.Put(keepers[0], Name, 2).Verdict);
        Assert.Equal(0, recordsSent);

        void PlayReleased(Keeper keeper)
        {
            keeper.Node.Lie = frame => frame is KeptClaimsFrame kept ? kept with { State = KeeperState.None, Claims = [] } : frame;
            keeper.Node.Drops = frame =>
            {
                recordsSent += frame is KeepClaimFrame ? 1 : 0;
                return false;
            };
        }
    }

    [Fact]
    public void A_put_whose_key_was_disposed_of_should_be_withheld()
    {
        var keepers = _world.Start(1);
        var author = KeyPair.Generate();
        var call = NamedRecordCall.Put(author, Name, [1], Minute);
        author.Dispose();

        Assert.True(_world.Ask(keepers[0], call).IsWithheld);
    }

    [Fact]
    public void A_record_should_cross_the_wire_in_a_field_that_peers_without_records_skip()
    {
        var record = Make.Record("größe", version: 5, value: 1);

        var message = ClaimFrameCodec.ToMessage(new KeptClaimsFrame(1, ClaimOutcome.Kept, [record]));
        var read = Assert.Single(ClaimFrameCodec.FromMessage(message)!.Claims);

        Assert.Empty(message.Claims);
        Assert.Equal((true, record.Record, record.Tag), (read.Verify(), read.Record, read.Tag));
    }

    [Fact]
    public void No_part_of_a_record_should_be_changeable()
    {
        var record = Make.Record(Name, version: 5, value: 1);
        var header = record.Record!;
        NamedRecordHeader?[] changed =
            [header with { Name = "other" }, header with { Version = 6 }, header with { ValueUntilUnixSeconds = 999 }, null];
        var unsigned = Claim.FromWire(Key, 1000, record.Value, Make.Bob.PublicKey, signature: default, header);
        var usurped = Claim.FromWire(Key, 1000, record.Value, Make.Bob.PublicKey, Make.Bob.Sign(unsigned.SignedBytes()), header);

        Assert.True(With(header).Verify());
        Assert.All(changed, other => Assert.False(With(other).Verify()));
        Assert.False(usurped.Verify());

        Claim With(NamedRecordHeader? other) => Claim.FromWire(Key, 1000, record.Value, record.PublicKey, record.Signature, other);
    }

    private static void SetClock(Keeper keeper, TimeSpan ahead) => keeper.Use(peer => peer.TimeOrigin = DateTimeOffset.UnixEpoch + ahead);
}
