using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.FlowControl;

/// <summary>Alice publishes to three members, of which Dave is slow.</summary>
public sealed class ClusterPaceTests : IDisposable
{
    private const int QueueBytes = 2 << 20;
    private const int MessageBytes = 16 << 10;
    private static readonly PeerSettings Member = new() { DelaysAcks = true };
    private static readonly PublishSettings InCluster = new PublishSettings().ForCluster(queueFrames: 1024, QueueBytes);

    private readonly SignedPeer _alice = new("alice", Member);
    private readonly SignedPeer[] _others = [new("bob", Member), new("carol", Member), new("dave", Member)];
    private readonly List<BroadcastFrame> _forDave = [];
    private Instant _now = Instant.Zero + TimeSpan.FromSeconds(1);

    public ClusterPaceTests() => Array.ForEach(_others, other => _alice.Peer.Receive(other.Contact, new PingFrame(1), _now));

    private SignedPeer Dave => _others[^1];

    public void Dispose() => Array.ForEach([_alice, .. _others], peer => peer.Dispose());

    [Fact]
    public void A_publisher_should_wait_for_the_slowest_member_before_the_link_to_it_overflows()
    {
        PublishWhileThereIsRoom(InCluster);
        Assert.InRange(_forDave.Sum(frame => frame.Envelope.Length), QueueBytes / 2, QueueBytes);

        _forDave.ForEach(frame => Acknowledge(Dave, frame));
        Assert.True(_alice.Peer.Peer.Outbox.CapacityWithin(InCluster).IsAvailable);
    }

    [Fact]
    public void A_member_that_is_silent_should_hold_nobody_up()
    {
        PublishWhileThereIsRoom(InCluster);
        for (var until = _now + TimeSpan.FromSeconds(1); _alice.Peer.NextDeadline < until;)
            _alice.Peer.Advance(_now = _alice.Peer.NextDeadline);

        Assert.True(_alice.Peer.Peer.Outbox.CapacityWithin(InCluster).IsAvailable);
    }

    [Fact]
    public void Outside_a_cluster_one_slow_receiver_should_not_set_the_pace()
    {
        PublishWhileThereIsRoom(new PublishSettings());

        Assert.Equal(new PublishSettings().MaxUnacknowledged, _forDave.Count);
    }

    [Theory]
    [InlineData(30, 10, false)]
    [InlineData(30, 300, true)]
    [InlineData(1, 300, false)]
    public void A_short_pack_should_wait_only_after_packets_have_been_late_for_a_while(int lateMillis, int forMillis, bool waits)
    {
        var bob = _others[0];
        bob.Peer.Receive(_alice.Contact, new PingFrame(1), _now);
        for (var millis = 0; millis <= forMillis; millis++, _now += TimeSpan.FromMilliseconds(1))
        {
            var late = TimeSpan.FromMilliseconds(millis == 0 ? 0 : lateMillis);
            bob.Peer.BroadcastPacked("line", default, _now);
            _alice.Peer.Receive(bob.Contact, Assert.Single(bob.TakePayloads()), _now + late);
            _alice.Carry<AckFrame>(bob, _now);
        }

        _now += TimeSpan.FromMilliseconds(lateMillis);
        _alice.Peer.BroadcastPacked("line", default, _now);
        Assert.Equal(0, _alice.Peer.Peer.Outbox.UnsentCount);
        _alice.Peer.BroadcastPacked("line", default, _now);
        Assert.Equal(waits ? _now + TimeSpan.FromMilliseconds(lateMillis) : Instant.Never, _alice.Peer.Peer.PackDueAt);
    }

    private void PublishWhileThereIsRoom(PublishSettings limits)
    {
        while (_alice.Peer.Peer.Outbox.CapacityWithin(limits).IsAvailable)
        {
            _alice.Peer.BroadcastPacked("line", new byte[MessageBytes], _now);
            foreach (var (to, frame) in _alice.Host.TakeSent<BroadcastFrame>())
            {
                if (to.Id == Dave.Contact.Id)
                    _forDave.Add(frame);
                else
                    Acknowledge(_others.Single(other => other.Contact.Id == to.Id), frame);
            }
        }
    }

    private void Acknowledge(SignedPeer member, BroadcastFrame frame) =>
        _alice.Peer.Receive(member.Contact, new AckFrame(frame.Header.Id, frame.Header.Height, Load: 0, Reached: 1), _now);
}
