using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Supernode;

public sealed class ChosenSupernodesTests
{
    private static readonly SupernodeSettings Settings = new() { HeartbeatInterval = TimeSpan.FromSeconds(4) };
    private readonly SupernodeDirectory _directory = new();
    private readonly RecordingOutput _output = new();
    private readonly ChosenSupernodes _attachments = new(Settings, new RandomSource(5));
    private Instant _now;

    [Fact]
    public void One_supernode_should_be_asked_to_be_primary_and_two_to_be_standby()
    {
        Attach(3);
        Assert.Equal(3, _attachments.Count);
        Assert.True(_attachments.HasPrimary);
        Assert.Equal(3, _attachments.ToContacts().Length);
    }

    [Fact]
    public void Each_attached_supernode_should_get_a_heartbeat()
    {
        Attach(3);
        _now += 1.2 * Settings.HeartbeatInterval;
        Assert.Empty(_attachments.Advance(Turns.Of(_now, _output)));
        var asked = Asked();
        Assert.Equal(3, asked.Count);
        Assert.Equal(_attachments.ToContacts()[0].Id, Assert.Single(asked, sent => sent.Frame.IsPrimary).To.Id);
    }

    /// <summary>With three heartbeats at random times in each interval, the next one would be a quarter of an interval away.</summary>
    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void Fewer_heartbeats_to_standbys_should_hardly_delay_a_leaf_whose_supernodes_all_fail(ulong seed)
    {
        var settings = new SupernodeSettings();
        var attachments = new ChosenSupernodes(settings, new RandomSource(seed));
        Know(3);
        attachments.RegisterUntilEnough(_directory, Turns.Of(_now, _output));

        List<double> gaps = [];
        while (gaps.Count < 400)
        {
            foreach (var (to, register) in Asked())
            {
                var outcome = register.IsPrimary ? RegisterOutcome.Primary : RegisterOutcome.Standby;
                attachments.OnRegistered(to, new RegisteredFrame(outcome, 10, 20, 0, [], null), _directory, Turns.Of(_now, _output));
            }

            gaps.Add((attachments.NextDeadline - _now) / settings.HeartbeatInterval);
            _now = attachments.NextDeadline;
            attachments.Advance(Turns.Of(_now, _output));
        }

        var settled = gaps[40..];
        var heartbeatsPerInterval = settled.Count / settled.Sum();
        var meanWait = settled.Sum(gap => gap * gap / 2) / settled.Sum();
        Assert.InRange(heartbeatsPerInterval, 1.9, 2.1);
        Assert.InRange(meanWait, 0, 0.27);
    }

    [Fact]
    public void A_lost_supernode_should_make_the_others_be_asked_at_once()
    {
        Attach(3);
        var supernodes = _attachments.ToContacts();

        _attachments.OnLost(supernodes[2].Id, _directory, Turns.Of(_now, _output));

        Assert.Superset(new HashSet<Contact>(supernodes[..2]), Asked().Select(sent => sent.To).ToHashSet());
    }

    [Fact]
    public void Only_a_heartbeat_that_was_answered_at_once_should_say_how_far_a_supernode_is()
    {
        Attach(3);
        var supernode = _attachments.ToContacts()[0];
        Assert.Null(_attachments.RoundTripTo(supernode.Id, _now));
        _now += 1.2 * Settings.HeartbeatInterval;
        _attachments.Advance(Turns.Of(_now, _output));
        _now += TimeSpan.FromMilliseconds(80);
        Assert.Equal(TimeSpan.FromMilliseconds(80), _attachments.RoundTripTo(supernode.Id, _now));
        _now = _attachments.NextDeadline;
        _attachments.Advance(Turns.Of(_now, _output));
        Assert.Null(_attachments.RoundTripTo(supernode.Id, _now));
    }

    [Fact]
    public void A_primary_that_does_not_answer_should_be_given_up_within_a_heartbeat_and_replaced()
    {
        Attach(4);
        var primary = _attachments.ToContacts()[0];
        _now += 1.2 * Settings.HeartbeatInterval;
        var begin = _now;
        IReadOnlyList<Contact> lost = [];
        while (lost.Count == 0)
        {
            lost = _attachments.Advance(Turns.Of(_now, _output));
            foreach (var (to, register) in Asked().Where(sent => sent.To.Id != primary.Id))
                Answer(to, register.IsPrimary ? RegisterOutcome.Primary : RegisterOutcome.Standby);

            if (lost.Count == 0)
                _now = _attachments.NextDeadline;
        }

        Assert.Equal(primary.Id, Assert.Single(lost).Id);
        Assert.InRange(_now - begin, TimeSpan.Zero, Settings.HeartbeatInterval);
        _directory.Remove(primary.Id);
        Assert.True(_attachments.OnLost(primary.Id, _directory, Turns.Of(_now, _output)));
        var successor = Assert.Single(Asked(), sent => sent.Frame.IsPrimary).To;
        Answer(successor, RegisterOutcome.Primary);
        Assert.Equal(successor.Id, _attachments.ToContacts()[0].Id);
    }

    [Fact]
    public void Supernodes_that_answer_late_should_be_given_time_and_not_taken_for_dead()
    {
        Attach(4);
        var attached = _attachments.ToContacts();
        foreach (var late in new[] { 0.7, 1.5, 3 })
        {
            _now += 1.2 * Settings.HeartbeatInterval;
            Assert.Empty(_attachments.Advance(Turns.Of(_now, _output)));
            for (var until = _now + (late * Settings.HeartbeatInterval); _attachments.NextDeadline < until;)
            {
                _now = _attachments.NextDeadline;
                Assert.Empty(_attachments.Advance(Turns.Of(_now, _output)));
            }

            foreach (var (to, register) in Asked().DistinctBy(sent => sent.To.Id).ToArray())
                Answer(to, register.IsPrimary ? RegisterOutcome.Primary : RegisterOutcome.Standby);
        }

        Assert.Equal(attached, _attachments.ToContacts());
    }

    [Fact]
    public void A_supernode_that_acknowledges_nothing_should_be_asked_at_once_and_given_up_sooner()
    {
        Attach(4);
        var suspect = _attachments.ToContacts()[1].Id;
        var begin = _now;
        _attachments.OnSuspected(suspect, Turns.Of(_now, _output));
        _attachments.OnSuspected(suspect, Turns.Of(_now, _output));
        Assert.Equal(suspect, Assert.Single(Asked()).To.Id);
        IReadOnlyList<Contact> lost = [];
        while (lost.Count == 0)
        {
            _now = _attachments.NextDeadline;
            lost = _attachments.Advance(Turns.Of(_now, _output));
        }

        Assert.Equal(suspect, Assert.Single(lost).Id);
        Assert.InRange(_now - begin, TimeSpan.Zero, Settings.HeartbeatInterval / 2);
    }

    [Fact]
    public void Another_supernode_should_be_asked_if_the_first_is_full()
    {
        Know(5);
        _attachments.RegisterUntilEnough(_directory, Turns.Of(_now, _output));
        var (full, _) = Assert.Single(Asked(), sent => sent.Frame.IsPrimary);
        _directory.Update(new SupernodeLoad(full, Settings.MaxLeaves, 0), 0, 0, _now);
        Answer(full, RegisterOutcome.Full, leaves: Settings.MaxLeaves);
        var (other, _) = Assert.Single(Asked(), sent => sent.Frame.IsPrimary);
        Assert.NotEqual(full.Id, other.Id);
    }

    [Fact]
    public void A_full_supernode_should_be_asked_again_because_it_may_be_the_only_one()
    {
        Know(1);
        _attachments.RegisterUntilEnough(_directory, Turns.Of(_now, _output));
        var (full, _) = Assert.Single(Asked());
        _directory.Update(new SupernodeLoad(full, Settings.MaxLeaves, 0), 0, 0, _now);
        Answer(full, RegisterOutcome.Full, leaves: Settings.MaxLeaves);
        _attachments.RegisterUntilEnough(_directory, Turns.Of(_now, _output));
        Assert.Empty(Asked());
        _now += 2 * Settings.HeartbeatInterval;
        _attachments.RegisterUntilEnough(_directory, Turns.Of(_now, _output));
        Assert.Equal(full.Id, Assert.Single(Asked()).To.Id);
    }

    [Fact]
    public void A_new_primary_should_be_attached_before_the_old_one_becomes_standby()
    {
        Attach(3);
        var old = _attachments.ToContacts()[0];
        foreach (var contact in _attachments.ToContacts())
            Answer(contact, contact == old ? RegisterOutcome.Primary : RegisterOutcome.Standby, leaves: contact == old ? 90 : 10);

        var next = BalanceUntilMove();

        Assert.Equal(old.Id, _attachments.ToContacts()[0].Id);
        Answer(next, RegisterOutcome.Primary, leaves: 11);
        Assert.Equal(next.Id, _attachments.ToContacts()[0].Id);
        var (told, register) = Assert.Single(Asked());
        Assert.Equal((old.Id, false), (told.Id, register.IsPrimary));

        // A late response to an earlier request does not reattach the supernode.
        Answer(old, RegisterOutcome.Primary, leaves: 90);
        Assert.Equal(next.Id, _attachments.ToContacts()[0].Id);
    }

    [Theory]
    [InlineData(RegisterOutcome.Primary)]
    [InlineData(RegisterOutcome.Standby)]
    internal void The_answer_to_an_earlier_heartbeat_should_not_count_as_the_refusal_of_a_move(RegisterOutcome answerToMove)
    {
        Attach(3);
        var old = _attachments.ToContacts()[0];
        Answer(old, RegisterOutcome.Primary, leaves: 90);
        _now += 2 * Settings.HeartbeatInterval;
        _attachments.Advance(Turns.Of(_now, _output));
        Assert.Equal(3, Asked().Count);
        var asked = BalanceUntilMove();

        Answer(asked, RegisterOutcome.Standby);
        Answer(asked, answerToMove);

        Assert.Equal(answerToMove == RegisterOutcome.Primary ? asked.Id : old.Id, _attachments.ToContacts()[0].Id);
    }

    [Fact]
    public void Loads_that_are_alike_should_move_nobody()
    {
        Attach(3);
        var primary = _attachments.ToContacts()[0];
        for (var i = 0; i < 500; i++)
            _attachments.Balance(_directory, Turns.Of(_now, _output));

        Assert.Equal(primary.Id, _attachments.ToContacts()[0].Id);
        Assert.DoesNotContain(Asked(), sent => sent.Frame.IsPrimary);
    }

    [Fact]
    public void A_supernode_that_steps_down_should_be_left()
    {
        Attach(3);
        var primary = _attachments.ToContacts()[0];
        _directory.Remove(primary.Id);
        Answer(primary, RegisterOutcome.NotSupernode);
        Assert.DoesNotContain(primary.Id, _attachments.ToContacts().Select(contact => contact.Id));
        Assert.Single(Asked(), sent => sent.Frame.IsPrimary);
    }

    [Fact]
    public void The_size_of_the_network_should_be_the_middle_of_what_the_supernodes_say()
    {
        Attach(3);
        Assert.Equal(0, _attachments.NetworkSize);
        var contacts = _attachments.ToContacts();
        for (var i = 0; i < 3; i++)
            Answer(contacts[i], i == 0 ? RegisterOutcome.Primary : RegisterOutcome.Standby, size: 1_000 * (3 - i));

        Assert.Equal(2_000, _attachments.NetworkSize);
    }

    [Theory]
    [InlineData(20, 200, 11, true)]
    [InlineData(20, 200, 30, false)]
    [InlineData(1, 3, 10, false)]
    public void A_new_standby_that_is_much_nearer_should_become_the_primary_unless_it_has_many_more_leaves(
        int nearMs, int farMs, int leaves, bool isAsked)
    {
        Know(2);
        _attachments.RegisterUntilEnough(_directory, Turns.Of(_now, _output));
        var (far, near) = Asked() is [var first, var second] ? (first.To, second.To) : default;
        _now += TimeSpan.FromMilliseconds(nearMs);
        Answer(near, RegisterOutcome.Standby, leaves);
        _now += TimeSpan.FromMilliseconds(farMs - nearMs);
        Answer(far, RegisterOutcome.Primary);

        _attachments.Balance(_directory, Turns.Of(_now, _output));

        Assert.Equal(isAsked, Asked().Exists(sent => sent.To == near && sent.Frame.IsPrimary));
    }

    [Fact]
    public void A_queue_should_not_make_a_leaf_leave_its_primary_for_one_with_more_leaves()
    {
        Attach(3);
        var primary = _attachments.ToContacts()[0];
        for (var heartbeat = 0; heartbeat < 50; heartbeat++)
        {
            _now += 2 * Settings.HeartbeatInterval;
            _attachments.Advance(Turns.Of(_now, _output));
            foreach (var (standby, _) in Asked().Where(sent => sent.To != primary))
                Answer(standby, RegisterOutcome.Standby, leaves: 14);

            _now += TimeSpan.FromMilliseconds(400);
            Answer(primary, RegisterOutcome.Primary, leaves: 10);
            _attachments.Balance(_directory, Turns.Of(_now, _output));

            Assert.Empty(Asked());
        }
    }

    [Fact]
    public void A_leaf_without_standbys_should_have_none_to_exchange()
    {
        var single = new ChosenSupernodes(Settings with { SupernodesPerLeaf = 1 }, new RandomSource(5));
        var turn = Turns.Of(_now, _output);
        Know(3);
        single.RegisterUntilEnough(_directory, turn);
        single.OnRegistered(Assert.Single(Asked()).To, new RegisteredFrame(RegisterOutcome.Primary, 10, 20, 0, [], null), _directory, turn);

        for (var heartbeat = 0; heartbeat < 200; heartbeat++)
            single.Balance(_directory, turn);

        Assert.Empty(Asked());
    }

    private void Know(int count)
    {
        for (var i = 0; i < count; i++)
            _directory.Update(new SupernodeLoad(Ids.Peer(i), 10, 20), 0.5f, 0, _now);
    }

    private void Attach(int known)
    {
        Know(known);
        _attachments.RegisterUntilEnough(_directory, Turns.Of(_now, _output));
        foreach (var (to, register) in Asked())
            Answer(to, register.IsPrimary ? RegisterOutcome.Primary : RegisterOutcome.Standby);

        Assert.Empty(Asked());
    }

    /// <summary>Returns the standby that the leaf asks to become its primary.</summary>
    private Contact BalanceUntilMove()
    {
        for (var heartbeat = 0; heartbeat < 200; heartbeat++)
        {
            _attachments.Balance(_directory, Turns.Of(_now, _output));
            if (Asked().Where(sent => sent.Frame.IsPrimary).ToArray() is [var request])
                return request.To;
        }

        throw new InvalidOperationException("The leaf did not move.");
    }

    private void Answer(Contact from, RegisterOutcome outcome, int leaves = 10, int size = 0) =>
        _attachments.OnRegistered(from, new RegisteredFrame(outcome, leaves, 20, size, [], null), _directory, Turns.Of(_now, _output));

    private List<(Contact To, RegisterFrame Frame)> Asked() => [.. _output.TakeSent<RegisterFrame>()];
}
