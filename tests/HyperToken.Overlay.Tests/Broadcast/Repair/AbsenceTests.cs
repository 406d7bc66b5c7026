using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>Peers that sleep or are cut off for longer than the others keep messages.</summary>
public sealed class AbsenceTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(60);
    private VirtualNetwork _network = new();

    private IEnumerable<VirtualNode> Told => _network.Nodes.Where(node => node.Has<AbsenceNoticed>());

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_sleeper_should_be_told_for_which_time_and_nobody_else(bool isLeaf)
    {
        var sleeper = Start(isLeaf);
        var left = _network.Now;

        Sleep(sleeper, Long, meanwhile: () => Publish(Others(sleeper).Take(3)));

        AssertTold([sleeper], left, left + Long);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_peer_that_was_offline_should_be_told_for_which_time_and_nobody_else(bool isLeaf)
    {
        var offline = Start(isLeaf);
        var left = _network.Now;

        CutOff([offline], Long, meanwhile: () => Publish(Others(offline).Take(3)));

        AssertTold([offline], left, left + Long);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Peers_that_were_cut_off_together_should_be_told_although_they_heard_each_other(bool hasLeaves)
    {
        Start(hasLeaves);
        VirtualNode[] office = hasLeaves
            ? [.. _network.Nodes.Where(RoleNetwork.IsSupernode).TakeLast(1), .. _network.Nodes.Where(IsLeaf).TakeLast(3)]
            : [.. _network.Nodes.TakeLast(3)];
        var left = _network.Now;

        CutOff(office, Long, meanwhile: () => Publish(_network.Nodes.Except(office).Take(3)));

        Assert.Equal(office.Select(node => _network.Nodes.IndexOf(node)).Order(), Told.Select(node => _network.Nodes.IndexOf(node)));
        Assert.All(office, node => Assert.False(node.Last<AbsenceNoticed>().Since > left));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_short_absence_should_be_repaired_without_an_alarm(bool isLeaf, bool sleeps)
    {
        var absent = Start(isLeaf);

        // The others have an expired message to name.
        Publish(Others(absent).Take(1));
        _network.RunFor(Long);
        if (sleeps)
            Sleep(absent, Short, meanwhile: () => Publish(Others(absent).Take(3)));
        else
            CutOff([absent], Short, meanwhile: () => Publish(Others(absent).Take(3)));

        Assert.Equal(4, absent.Delivered.Count);
        Assert.Empty(Told);
    }

    [Fact]
    public void A_peer_that_was_the_only_one_should_not_be_told()
    {
        _network.JoinAll(2, TimeSpan.Zero);
        var stays = _network.Nodes[0];
        var leaves = _network.Nodes[1];
        Publish([leaves]);
        leaves.Crash();
        _network.RunFor(Long);
        Sleep(stays, Long, meanwhile: () => { });

        // It has published for nobody before it joins.
        leaves.Restart(keepsMemory: false);
        Publish([leaves]);
        _network.RunFor(Long);
        leaves.Do(peer => peer.Join([stays.Contact], _network.Now));
        _network.RunFor(Long);

        Assert.Empty(Told);
    }

    [Fact]
    public void A_message_from_before_the_start_should_raise_no_alarm()
    {
        var restarted = Start(isLeaf: false);
        restarted.Crash();
        Publish(Others(restarted).Take(3));
        _network.RunFor(Long);

        restarted.Restart(keepsMemory: false);
        restarted.Do(peer => peer.Join([_network.Nodes[0].Contact], _network.Now));
        _network.RunFor(Short);
        CutOff([restarted], Short, meanwhile: () => { });

        Assert.Empty(Told);
    }

    [Fact]
    public void One_contact_should_not_alarm_a_peer_that_has_noticed_no_outage()
    {
        var peer = Start(isLeaf: false);
        _network.RunFor(Long);
        var invented = new DigestFrame([], WantsReply: false) { Expired = new ExpiredMessage(new StreamId(1, 2), 3, AgeMillis: 130_000) };

        Receive(peer, _network.Nodes[0].Contact, invented);
        Receive(peer, _network.Nodes[0].Contact, invented);
        Assert.Empty(Told);

        Receive(peer, _network.Nodes[1].Contact, invented);
        _network.RunFor(Short);
        Assert.Equal([peer], Told);
    }

    [Fact]
    public void A_sleep_that_leaves_no_time_for_repair_should_be_reported()
    {
        var sleeper = Start(isLeaf: false);

        Sleep(sleeper, TimeSpan.FromSeconds(119), meanwhile: () => { });

        Assert.Equal([sleeper], Told);
    }

    [Fact]
    public void A_pause_that_stops_the_clock_soon_after_an_absence_should_be_reported_too()
    {
        var paused = Start(isLeaf: false);
        _network.RunFor(Long);
        Name(sequence: 3, ageSeconds: 130, witnesses: 0..3);
        var first = paused.Last<AbsenceNoticed>();
        _network.RunFor(TimeSpan.FromSeconds(5));

        // Others that reconnect for the first time still speak of the first absence.
        Name(sequence: 4, ageSeconds: 130, witnesses: 3..5);
        Assert.Same(first, paused.Last<AbsenceNoticed>());

        Name(sequence: 5, ageSeconds: 350, witnesses: 1..3);
        Assert.Equal(_network.Now, paused.Last<AbsenceNoticed>().Until);

        void Name(ulong sequence, uint ageSeconds, Range witnesses)
        {
            var expired = new ExpiredMessage(new StreamId(1, 2), sequence, ageSeconds * 1000);
            foreach (var witness in _network.Nodes.Take(witnesses))
                Receive(paused, witness.Contact, new DigestFrame([], WantsReply: true) { Expired = expired });
        }
    }

    [Theory]
    [InlineData(false, 115)]
    [InlineData(false, 600)]
    [InlineData(true, 115)]
    [InlineData(true, 600)]
    public void What_a_sleeper_could_not_send_should_arrive_afterwards_even_behind_a_newer_message(bool isLeaf, int seconds)
    {
        var sleeper = Start(isLeaf);
        _network.CanReach = (from, _) => from != sleeper;
        sleeper.Do(peer => peer.Broadcast("unsent", new byte[1], _network.Now));
        _network.RunFor(TimeSpan.FromMilliseconds(100));
        _network.CanReach = static (_, _) => true;

        Sleep(sleeper, TimeSpan.FromSeconds(seconds), meanwhile: () => { }, onWaking: () => Publish([sleeper]));

        Assert.All(Others(sleeper), node => Assert.Equal(["line", "unsent"], node.Delivered.Select(body => body.Type).Order()));
    }

    [Fact]
    public void A_sleeper_should_offer_nothing_old_to_a_peer_that_has_started_meanwhile()
    {
        var sleeper = Start(isLeaf: false);
        Publish(_network.Nodes);
        _network.RunFor(TimeSpan.FromSeconds(5));
        var newcomer = _network.Add();

        Sleep(sleeper, Long, meanwhile: () => _network.After(
            Long / 2, () => newcomer.Do(peer => peer.Join([_network.Nodes[0].Contact], _network.Now))));

        Assert.True(newcomer.Has<JoinCompleted>());
        Assert.Empty(newcomer.Delivered);
    }

    [Fact]
    public void A_direct_message_that_a_sleeper_repeats_should_be_delivered_once()
    {
        var sleeper = Start(isLeaf: false);
        var target = _network.Nodes[0];
        RouteFrame? sent = null;
        _network.Sent = (_, frame) => sent ??= frame as RouteFrame;
        sleeper.Do(peer => peer.Send(target.Id, "direct", new byte[1], _network.Now));
        _network.RunFor(Long);

        Receive(target, sleeper.Contact, sent!);

        Assert.Single(target.Delivered);
    }

    [Theory]
    [InlineData(0, 5_000, 5_999, 0)]
    [InlineData(0, 5_000, 605_000, 600_000)]
    [InlineData(600_000, 9_000, 608_990, 600_000)]
    [InlineData(600_000, 9_000, 612_000, 603_000)]
    public void Only_a_clear_lead_of_the_boot_time_clock_should_count_as_sleep(int known, int monotonic, int bootTime, int expected)
    {
        var total = SleepRule.TotalSleep(
            TimeSpan.FromMilliseconds(known), TimeSpan.FromMilliseconds(monotonic), TimeSpan.FromMilliseconds(bootTime));

        Assert.Equal(TimeSpan.FromMilliseconds(expected), total);
    }

    [Theory]
    [InlineData(9, 0)]
    [InlineData(10, 10)]
    [InlineData(600, 600)]
    public void Only_a_timer_that_is_very_late_should_count_as_sleep(int secondsLate, int expected) => Assert.Equal(
        TimeSpan.FromSeconds(expected), SleepRule.Standstill(dueAt: Instant.Zero, Instant.Zero + TimeSpan.FromSeconds(secondsLate)));

    private static bool IsLeaf(VirtualNode node) => !RoleNetwork.IsSupernode(node);

    /// <summary>Starts a network, and returns the peer that will be away.</summary>
    private VirtualNode Start(bool isLeaf)
    {
        if (isLeaf)
            _network = new RoleNetwork(peers: 16, seed: 1).Network;
        else
            _network.JoinAll(8, TimeSpan.FromMilliseconds(20));

        _network.RunFor(TimeSpan.FromMinutes(2));
        return isLeaf ? _network.Nodes.Last(IsLeaf) : _network.Nodes[^1];
    }

    private IEnumerable<VirtualNode> Others(VirtualNode node) => _network.Nodes.Where(other => other != node);

    private void Publish(IEnumerable<VirtualNode> publishers)
    {
        foreach (var publisher in publishers.ToArray())
            publisher.Do(peer => peer.Broadcast("line", new byte[1], _network.Now));

        _network.RunFor(TimeSpan.FromMilliseconds(200));
    }

    private void Receive(VirtualNode node, Contact from, Frame frame) => node.Do(peer => peer.Receive(from, frame, _network.Now));

    private void Sleep(VirtualNode node, TimeSpan length, Action meanwhile, Action? onWaking = null)
    {
        var end = _network.Now + length;
        node.IsAlive = false;
        _network.RunFor(TimeSpan.FromSeconds(3));
        meanwhile();
        _network.RunFor(end - _network.Now);
        node.IsAlive = true;
        node.Do(peer => peer.Handle(new PeerWoke(length), _network.Now));
        onWaking?.Invoke();
        _network.RunFor(Long);
    }

    private void CutOff(VirtualNode[] nodes, TimeSpan length, Action meanwhile)
    {
        var end = _network.Now + length;
        _network.CanReach = (from, to) => nodes.Contains(from) == nodes.Contains(to);
        _network.RunFor(TimeSpan.FromSeconds(3));
        meanwhile();
        _network.RunFor(end - _network.Now);
        _network.CanReach = static (_, _) => true;
        _network.RunFor(Long);
    }

    private void AssertTold(VirtualNode[] nodes, Instant left, Instant returned)
    {
        Assert.Equal(nodes, Told);
        var absence = nodes[0].Last<AbsenceNoticed>();
        Assert.InRange(left - absence.Since!.Value, TimeSpan.Zero, Short);
        Assert.InRange(absence.Until - returned, TimeSpan.Zero, Short);
    }
}
