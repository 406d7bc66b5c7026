using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Broadcast.Tree;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.FlowControl;

public sealed class CongestionTests
{
    private static readonly QueueReport Lie = new(TimeSpan.FromDays(1), TimeSpan.FromDays(1));

    private readonly TreeRig _rig = new(TreeTables.InBucket(255, 20));

    public CongestionTests() => _rig.Receive(_rig.Neighbours.Linked.First(), _rig.Body(_rig.Neighbours.Linked.First().Id), height: 0);

    [Theory]
    [InlineData(2, 0, false)]
    [InlineData(5, 45, false)]
    [InlineData(6, 45, true)]
    public void Only_a_majority_should_hold_a_publisher_and_patience_should_have_a_cap(int liars, int patienceSeconds, bool waits)
    {
        for (var i = 0; i < 10; i++)
            ReportFrom(liars);

        Assert.Equal((TimeSpan.FromSeconds(patienceSeconds), waits), (_rig.Router.Congestion.RepairPatience, _rig.Router.IsWindowFull));
    }

    [Fact]
    public void Reports_of_full_lines_should_not_stop_a_publisher_in_a_silent_network()
    {
        _rig.Now += TimeSpan.FromSeconds(5);
        ReportFrom(20);

        Assert.False(_rig.Router.IsWindowFull);
    }

    [Fact]
    public void Reports_should_expire_and_leave_no_timer()
    {
        ReportFrom(20);
        for (var until = _rig.Now + TimeSpan.FromSeconds(10); _rig.Now < until;)
            _rig.WaitUntilDue();

        Assert.Equal(TimeSpan.Zero, _rig.Router.Congestion.RepairPatience);
        _rig.AssertDone();
    }

    [Fact]
    public void A_time_out_should_restart_only_while_the_same_receiver_acknowledges_earlier_payloads()
    {
        var (uplink, receiver, other) = (_rig.Router.Congestion.Uplink, _rig.Neighbours.Linked.First(), _rig.Neighbours.Linked.Last());
        var (earlier, payload, later) = (uplink.Add(16_000), uplink.Add(16_000), uplink.Add(16_000));
        var (sentAt, now) = (_rig.Now, _rig.Now + TimeSpan.FromSeconds(30));

        uplink.OnAcknowledged(receiver, earlier, now);
        Assert.Equal((now, sentAt), (uplink.StartOfTimeout(receiver, payload, sentAt), uplink.StartOfTimeout(other, payload, sentAt)));

        uplink.OnAcknowledged(receiver, later, now);
        Assert.Equal(sentAt, uplink.StartOfTimeout(receiver, payload, sentAt));
    }

    /// <summary>A router lets a short burst pass at full speed, so the first acknowledgement makes a slow line seem fast.</summary>
    [Fact]
    public void An_own_message_should_not_be_given_up_while_it_waits_for_the_line()
    {
        var rig = new TreeRig(TreeTables.InBucket(255, 3));
        rig.Publish(payloadBytes: 1_000_000);

        foreach (var (receiver, chunk) in rig.TakePayloads())
        {
            rig.Acknowledge(receiver, chunk);
            var nextArrival = rig.Now + TimeSpan.FromMilliseconds(250);
            while (rig.Router.NextDeadline <= nextArrival)
                rig.WaitUntilDue();

            rig.Now = nextArrival;
        }

        Assert.Equal(0, rig.Counters.RegionsGivenUp);
        Assert.InRange(rig.Router.Congestion.Unconfirmed.ConfirmedBytes, 1_000_000, 1_100_000);
    }

    [Fact]
    public void A_supernode_should_repair_as_fast_as_it_has_served_its_leaves_although_acknowledgements_were_late()
    {
        var congestion = _rig.Router.Congestion;
        var leaf = Ids.Peer(1);
        _rig.Neighbours.Role = new RoleSnapshot(PeerRole.Supernode, [], [leaf], []);
        congestion.OnSentToLeaves(bytes: 400_000, _rig.Now);
        var payload = congestion.Uplink.Add(16_000);
        congestion.OnAcknowledged(payload, lateness: TimeSpan.FromSeconds(6), _rig.Now);
        congestion.Uplink.Remove(payload);

        foreach (var sent in (int[])[0, 200_000, 400_000])
        {
            _rig.Now += TimeSpan.FromSeconds(1);
            var sample = new SendQueuesSampled([new SendQueue(leaf.Id, sent, QueuedBytes: 400_000 - sent)], _rig.Now);
            congestion.OnQueuesSampled(sample, new Turn(_rig.Neighbours, _rig.Now, _rig.Output));
        }

        Assert.Equal(200_000, congestion.RepairRateFor(age: TimeSpan.FromSeconds(10)));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(200, false)]
    public void A_short_message_should_not_wait_for_full_lines_unless_all_origins_send_as_little(int origins, bool isAdmitted)
    {
        ReceiveLoad(origins, bytes: origins == 1 ? 8_000 : 100);

        Assert.Equal(isAdmitted, Capacity.Admits(100));
        Assert.False(Capacity.Admits(1_000_000));
    }

    [Fact]
    public void A_light_origin_should_wait_like_the_others_once_it_has_used_its_allowance()
    {
        ReceiveLoad(origins: 1, bytes: 8_000);

        var published = 0;
        for (; published < 200 && Capacity.Admits(8_000); published++)
        {
            _rig.Publish(8_000);
            _rig.TakePayloads().ForEach(sent => _rig.Acknowledge(sent.To, sent.Frame));
        }

        Assert.InRange(published, 20, 200 / 8);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(8_000, false)]
    public void Among_equal_origins_a_new_one_should_be_light_only_with_a_far_shorter_message(int bytes, bool isLight)
    {
        ReceiveLoad(origins: 200, bytes: 8_000);
        var body = _rig.Body(Ids.Peer(201).Id, bytes);

        _rig.Receive(_rig.Neighbours.Linked.First(), body, height: 0);

        Assert.Equal(isLight, _rig.Router.Congestion.IsLight(_rig.Memory.Find(body.Id)!, _rig.Now));
    }

    [Theory]
    [InlineData(PeerRole.Leaf, 100, true)]
    [InlineData(PeerRole.Leaf, 8_000, false)]
    [InlineData(PeerRole.Supernode, 100, false)]
    public void Before_lines_are_full_only_a_leaf_beside_a_light_origin_should_send_small_packs(PeerRole role, int bytes, bool areSmall)
    {
        var rig = new TreeRig(TreeTables.InBucket(255, 20));
        rig.Receive(rig.Neighbours.Linked.First(), rig.Body(Ids.Peer(1).Id, 8_000), height: 0);
        rig.Receive(rig.Neighbours.Linked.First(), rig.Body(Ids.Peer(2).Id, bytes), height: 0);
        rig.Neighbours.Role = new RoleSnapshot(role, [], [], []);

        var max = rig.Router.Congestion.MaxPackBytes(new Turn(rig.Neighbours, rig.Now, rig.Output));

        Assert.Equal(areSmall ? Pack.MaxBytes / 4 : Pack.MaxBytes, max);
    }

    private PublishCapacity Capacity => _rig.Router.Publisher.CapacityWithin(new PublishSettings());

    /// <summary>Receives 200 messages, and then reports that most lines are full.</summary>
    private void ReceiveLoad(int origins, int bytes)
    {
        for (var i = 0; i < 200; i++)
            _rig.Receive(_rig.Neighbours.Linked.First(), _rig.Body(Ids.Peer(1 + (i % origins)).Id, bytes), height: 0);

        ReportFrom(20);
    }

    private void ReportFrom(int liars)
    {
        foreach (var contact in _rig.Neighbours.Linked.Take(liars))
            _rig.Router.Congestion.OnReport(contact, Lie, new Turn(_rig.Neighbours, _rig.Now, _rig.Output));
    }
}
