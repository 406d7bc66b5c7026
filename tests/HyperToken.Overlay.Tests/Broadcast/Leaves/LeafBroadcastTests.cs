using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Leaves;

/// <summary>A peer under the supernode plan, driven through its router.</summary>
public sealed class LeafBroadcastTests
{
    private static readonly Contact Self = Ids.Peer(1000);
    private static readonly Contact[] Supernodes = [Ids.Peer(1), Ids.Peer(2), Ids.Peer(3)];
    private static readonly Contact[] Leaves = [.. Enumerable.Range(10, 5).Select(i => Ids.Peer(i).With(ContactMode.Leaf))];
    private readonly RecordingOutput _output = new();
    private readonly PeerComponent _peer = new(
        Self, new PeerSettings { Strategy = RoutingStrategy.Supernode }, incarnation: 1, new RandomSource(1));

    private Instant _now = Instant.Zero + TimeSpan.FromSeconds(100);

    [Fact]
    public void A_leaf_should_hand_its_message_to_its_primary_alone()
    {
        BecomeLeaf();
        var id = Publish();
        var (to, frame) = Assert.Single(_output.TakeSent<BroadcastFrame>());
        Assert.Equal(Supernodes[0].Id, to.Id);
        Assert.Equal((BroadcastPlan.Supernode, (ushort)256), (frame.Header.Plan, frame.Header.Height));
        Receive(Supernodes[0], new AckFrame(id, 256, 0, 1));
        Assert.Equal(0, _peer.Outbox.OwnUnacknowledged);
    }

    [Theory]
    [InlineData(BroadcastPlan.Supernode)]
    [InlineData(BroadcastPlan.Tree)]
    public void A_leaf_that_was_a_supernode_should_say_at_once_that_it_serves_nobody(BroadcastPlan plan)
    {
        BecomeLeaf();
        var body = Body();
        var payload = Payload(body, height: 200);
        var frame = new BroadcastFrame(payload.Header with { Plan = plan }, payload.Envelope);
        Receive(Supernodes[1], frame);
        Receive(Supernodes[2], frame);
        Receive(Supernodes[0], new ServeFrame(body.Id, Ids.Of(5), 3));
        Assert.Single(_output.Delivered);
        Assert.Equal([Supernodes[1].Id, Supernodes[2].Id, Supernodes[0].Id], _output.Sent.Select(sent => sent.To.Id));
        Assert.All(_output.TakeSent<HaveFrame>(), sent => Assert.Equal(new HaveFrame(body.Id, 0), sent.Frame));
        Assert.Empty(_output.Sent);
    }

    [Fact]
    public void A_leaf_whose_primary_is_a_leaf_by_now_should_hand_its_message_to_another_at_once()
    {
        BecomeLeaf();
        var id = Publish();
        _output.Sent.Clear();
        Receive(Supernodes[0].With(ContactMode.Leaf), new HaveFrame(id, 0));
        _peer.Advance(_now, _output);
        Assert.Equal(Supernodes[1].Id, Assert.Single(_output.TakeSent<BroadcastFrame>()).To.Id);
    }

    [Fact]
    public void A_leaf_whose_primary_says_goodbye_should_hand_its_messages_to_another_at_once()
    {
        BecomeLeaf();
        var unacknowledged = Publish();
        _output.Sent.Clear();
        Receive(Supernodes[0], GoodbyeFrame.Instance);
        var next = Publish();

        var sent = _output.TakeSent<BroadcastFrame>();
        Assert.Equal([unacknowledged, next], sent.Select(each => each.Frame.Header.Id));
        Assert.DoesNotContain(sent, each => each.To.Id == Supernodes[0].Id);
    }

    [Fact]
    public void A_peer_that_announces_itself_as_a_leaf_should_not_count_as_a_supernode()
    {
        BecomeSupernode();
        _peer.Handle(new SelfChanged(Self), _now, _output);
        var former = Ids.Peer(7);
        Receive(former, new AnnounceFrame(former, PeerRole.Leaf, 0, 0, 0, 0));
        Assert.Empty(_output.Take<ContactSeen>());
        Receive(former, new AnnounceFrame(former, PeerRole.Supernode, 1, 0, 0, 0));
        Assert.Single(_output.Take<ContactSeen>());
    }

    [Fact]
    public void A_leaf_should_learn_the_reach_from_its_supernode()
    {
        BecomeLeaf();
        var id = PublishAcknowledged();
        Assert.True(Assert.Single(_output.TakeSent<BroadcastFrame>()).Frame.Header.WantsReach);
        Receive(Supernodes[0], new AckFrame(id, 256, 0, Reached: null));
        Pass(TimeSpan.FromSeconds(2));
        Assert.Empty(_output.TakeSent<BroadcastFrame>());
        Receive(Supernodes[0], new DoneFrame(id, 256, 70));
        Assert.Equal(new ReachKnown(id, 70, IsComplete: true), Assert.Single(_output.Take<ReachKnown>()));
        Pass(TimeSpan.FromSeconds(10));
        Assert.Empty(_output.Take<ReachKnown>());
    }

    [Fact]
    public void A_leaf_should_report_what_it_knows_when_the_time_is_over()
    {
        BecomeLeaf();
        var id = PublishAcknowledged();
        Receive(Supernodes[0], new AckFrame(id, 256, 0, Reached: null));
        Pass(TimeSpan.FromSeconds(5));
        Assert.Equal(new ReachKnown(id, 1, IsComplete: false), Assert.Single(_output.Take<ReachKnown>()));
    }

    [Fact]
    public void A_supernode_should_count_the_leaves_that_answer_to_it_first()
    {
        BecomeSupernode();
        var body = new EnvelopeBody(Leaves[0].Id, 1, 1, _now.Micros, "t", new byte[1]);
        Receive(
            Leaves[0],
            new BroadcastFrame(
                new HopHeader(body.Id, BroadcastPlan.Supernode, 60, 1, 256, WantsReach: true),
                Envelope.FromWire(Envelope.Seal(body).Bytes)));
        Assert.Equal(Leaves[1..], _output.TakeSent<OfferFrame>().Select(sent => sent.To));

        Receive(Leaves[^1], new AckFrame(body.Id, 0, 0, Reached: 1));
        foreach (var leaf in Leaves[1..^1])
            Receive(leaf, new HaveFrame(body.Id, 0));

        Assert.Equal(1u + 1u, Assert.Single(_output.TakeSent<DoneFrame>()).Frame.Reached);
    }

    [Fact]
    public void A_primary_that_does_not_acknowledge_should_be_passed_over()
    {
        BecomeLeaf();
        Publish();
        _output.Sent.Clear();
        Wait();
        Assert.Equal(Supernodes[1].Id, Assert.Single(_output.TakeSent<BroadcastFrame>()).To.Id);
        Assert.Equal(Supernodes[0].Id, Assert.Single(_output.Take<ContactSuspected>()).Contact.Id);
    }

    [Fact]
    public void A_primary_whose_heartbeats_are_quick_should_be_passed_over_sooner()
    {
        BecomeLeaf();
        _peer.Handle(new LinkOpened(Supernodes[0]), _now, _output);
        _peer.Handle(new SupernodeAnswered(Supernodes[0], TimeSpan.FromMilliseconds(80)), _now, _output);
        Publish();
        _output.Sent.Clear();
        Pass(TimeSpan.FromMilliseconds(170));
        Assert.Equal(Supernodes[1].Id, Assert.Single(_output.TakeSent<BroadcastFrame>()).To.Id);
    }

    [Fact]
    public void A_primary_that_has_acknowledged_late_should_get_more_time()
    {
        BecomeLeaf();
        var id = Publish();
        Pass(TimeSpan.FromMilliseconds(600));
        Receive(Supernodes[0], new AckFrame(id, 256, 0, 1));
        _output.Sent.Clear();
        Publish();
        Pass(TimeSpan.FromSeconds(1));
        Assert.Equal(Supernodes[0].Id, Assert.Single(_output.TakeSent<BroadcastFrame>()).To.Id);
    }

    [Fact]
    public void A_leaf_that_becomes_a_supernode_should_wait_no_longer_for_what_was_acknowledged()
    {
        BecomeLeaf();
        Receive(Supernodes[0], new AckFrame(Publish(), 256, 0, 1));
        BecomeSupernode();
        _now += TimeSpan.FromSeconds(10);
        _peer.Advance(_now, _output);
        Assert.True(_peer.NextDeadline > _now, "What is due stays due.");
    }

    [Fact]
    public void A_leaf_without_a_supernode_should_hand_its_message_in_once_it_has_one()
    {
        Publish();
        Wait();
        Assert.Empty(_output.TakeSent<BroadcastFrame>());
        BecomeLeaf();
        Wait();
        Assert.Equal(Supernodes[0].Id, Assert.Single(_output.TakeSent<BroadcastFrame>()).To.Id);
    }

    [Fact]
    public void A_message_from_the_primary_should_be_delivered_and_neither_acknowledged_nor_passed_on()
    {
        BecomeLeaf();
        var body = Body();
        Assert.Equal(FrameVerdict.NewPayload, Receive(Supernodes[0], Payload(body, height: 0)));
        Assert.Equal(body.Id, Assert.Single(_output.Delivered).Body.Id);
        Assert.Empty(_output.Sent);
    }

    [Fact]
    public void A_message_announced_by_a_standby_should_be_requested_only_if_the_primary_does_not_send_it()
    {
        BecomeLeaf();
        var (brought, missing) = (Body(1), Body(2));
        Receive(Supernodes[1], new HaveFrame(brought.Id, 0));
        Receive(Supernodes[1], new HaveFrame(missing.Id, 0));
        Receive(Supernodes[2], new HaveFrame(missing.Id, 0));
        Receive(Supernodes[0], Payload(brought, height: 0));
        Assert.Empty(_output.TakeSent<WantFrame>());
        Pass(TimeSpan.FromMilliseconds(300));
        var (to, want) = Assert.Single(_output.TakeSent<WantFrame>());
        Assert.Equal((Supernodes[1].Id, missing.Id), (to.Id, want.Id));

        // If the first supernode does not answer, the leaf asks the other one. It gives up eventually.
        Pass(TimeSpan.FromMilliseconds(450));
        Assert.Equal(Supernodes[2].Id, Assert.Single(_output.TakeSent<WantFrame>()).To.Id);
        Pass(TimeSpan.FromSeconds(10));
        Assert.Equal(4, _output.TakeSent<WantFrame>().Count);
    }

    [Fact]
    public void A_supernode_should_bring_a_message_to_its_primary_leaves_and_its_id_to_the_others()
    {
        BecomeSupernode();
        var body = Body(1, origin: Leaves[0].Id);
        Receive(Leaves[0], Payload(body, height: 256));
        Assert.Equal(body.Id, Assert.Single(_output.TakeSent<AckFrame>()).Frame.Id);
        var payloads = _output.TakeSent<BroadcastFrame>();
        Assert.Equal([Leaves[1].Id, Leaves[2].Id], payloads.Where(sent => sent.To.Mode == ContactMode.Leaf).Select(sent => sent.To.Id));
        Assert.Equal([Leaves[3].Id, Leaves[4].Id], _output.TakeSent<HaveFrame>().Select(sent => sent.To.Id));
    }

    [Theory]
    [InlineData(BroadcastPlan.Naive)]
    [InlineData(BroadcastPlan.Epidemic)]
    [InlineData(BroadcastPlan.Tree)]
    [InlineData(BroadcastPlan.Repair)]
    public void Leaves_should_get_what_came_by_any_plan(BroadcastPlan plan)
    {
        BecomeSupernode();
        var body = Body();
        var header = new HopHeader(body.Id, plan, 5, 1);
        Receive(Supernodes[0], new BroadcastFrame(header, Envelope.FromWire(Envelope.Seal(body).Bytes)));
        Assert.Equal(3, _output.TakeSent<BroadcastFrame>().Count(sent => sent.To.Mode == ContactMode.Leaf));
    }

    [Fact]
    public void A_leaf_should_be_sent_what_it_asks_for_within_its_budget()
    {
        BecomeSupernode();
        var id = Publish();
        _output.Sent.Clear();
        Receive(Leaves[4], new WantFrame(id));
        Assert.Equal(Leaves[4].Id, Assert.Single(_output.TakeSent<BroadcastFrame>()).To.Id);
        Receive(Leaves[4], new WantFrame(Body(99).Id));
        Assert.Empty(_output.TakeSent<BroadcastFrame>());
        for (var i = 0; i < 3_000; i++)
            Receive(Leaves[4], new WantFrame(id));

        // One message was requested before, and one is unknown here.
        Assert.Equal(new RepairSettings().MaxServed - 1, _output.TakeSent<BroadcastFrame>().Count);
        Assert.Equal(3_000 + 2 - new RepairSettings().MaxServed, _peer.Counters.ServesRefused);
    }

    private void BecomeLeaf() => Be(new RoleSnapshot(PeerRole.Leaf, Supernodes, [], []));

    private void BecomeSupernode() => Be(new RoleSnapshot(PeerRole.Supernode, [], Leaves[..3], Leaves[3..]));

    private void Be(RoleSnapshot role) => _peer.Handle(new RolePublished(role), _now, _output);

    private MessageId Publish() => _peer.Outbox.SendAlone("line", new byte[10], _peer.BeginTurn(_now, _output));

    private MessageId PublishAcknowledged() =>
        _peer.Outbox.SendAlone("line", new byte[10], _peer.BeginTurn(_now, _output), TimeSpan.FromSeconds(5));

    private FrameVerdict Receive(Contact from, Frame frame) => _peer.Receive(from, frame, _now, _output);

    private void Wait()
    {
        _now = _peer.NextDeadline;
        _peer.Advance(_now, _output);
    }

    private void Pass(TimeSpan span)
    {
        var end = _now + span;
        while (_peer.NextDeadline <= end)
            Wait();

        _now = end;
    }

    private EnvelopeBody Body(ulong sequence = 1, PeerId? origin = null) =>
        new(origin ?? Ids.Of(77), 1, sequence, _now.Micros, "line", new byte[10]);

    private static BroadcastFrame Payload(EnvelopeBody body, int height) =>
        new(new HopHeader(body.Id, BroadcastPlan.Supernode, 60, 1, (ushort)height), Envelope.FromWire(Envelope.Seal(body).Bytes));
}
