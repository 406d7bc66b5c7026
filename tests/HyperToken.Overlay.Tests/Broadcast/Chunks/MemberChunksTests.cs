using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Chunks;

/// <summary>Alice publishes large messages in a closed cluster with Bob and Carol.</summary>
public sealed class MemberChunksTests : IDisposable
{
    private const LinkAbilities OfMember = LinkAbilities.All | LinkAbilities.ClosedCluster;

    private static readonly PeerSettings Member = new()
    {
        IsInClosedCluster = true,
        DelaysAcks = true,
        Broadcast = new BroadcastSettings { Plan = BroadcastPlan.Tree },
    };

    private readonly SignedPeer _alice = new("alice", Member);
    private readonly SignedPeer _bob = new("bob", Member);
    private readonly SignedPeer _carol = new("carol", Member);
    private Instant _now = Instant.Zero + TimeSpan.FromSeconds(1);

    public MemberChunksTests()
    {
        Link(_alice, _bob);
        Link(_alice, _carol);
        Link(_bob, _alice);
        Link(_bob, _carol);
    }

    public void Dispose() => Array.ForEach([_alice, _bob, _carol], peer => peer.Dispose());

    [Theory]
    [InlineData(33_000, 2, 2)]
    [InlineData(200_000, 4, 2)]
    [InlineData(900_000, 15, 1)]
    public void The_origin_should_send_wide_chunks_to_all_members_only_while_its_line_affords_that(int length, int chunks, int copies)
    {
        var frames = Publish(length);

        Assert.Equal(Enumerable.Repeat(copies, chunks), frames.CountBy(frame => frame.Header.Id).Select(each => each.Value));
    }

    [Fact]
    public void A_slow_line_should_get_ordinary_chunks()
    {
        var line = new UplinkBacklog();
        line.Measure(line.Add(100_000), lateness: TimeSpan.FromMilliseconds(100), areLinesFull: false);

        Assert.Equal(ChunkLayout.Ordinary, ChunkLayout.AmongMembers(200_000, receivers: 2, line, waitingBytes: 0));
    }

    [Fact]
    public void One_outside_peer_should_bring_back_ordinary_chunks()
    {
        Link(_alice, _carol, LinkAbilities.All);

        Assert.Equal(55 + 1, Publish(55 * Chunk.MaxBytes).Count);
    }

    [Fact]
    public void A_member_should_check_nothing_and_an_outside_peer_should_be_able_to_check_everything()
    {
        using var olga = new SignedPeer("olga");
        foreach (var frame in Publish(900_000))
        {
            Give(_bob, frame, LinkTrust.Cluster);
            Give(olga, frame, LinkTrust.None);
        }

        Assert.All([_bob, olga], peer => Assert.Single(peer.Host.Delivered));
        Assert.Equal((0, 1), (_bob.Counters.SignatureChecks, olga.Counters.SignatureChecks));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void A_changed_chunk_should_be_stopped_unless_a_member_sends_it_within_the_cluster(bool isMember, bool isInCluster, bool isTaken)
    {
        var frame = Publish(900_000)[0];
        var bytes = frame.Envelope.Bytes.ToArray();
        bytes[bytes.Length / 2] ^= 1;
        Link(_bob, _alice, isMember ? OfMember : LinkAbilities.All);

        Give(_bob, frame with { Envelope = Envelope.FromWire(bytes) }, isInCluster ? LinkTrust.Cluster : LinkTrust.Authenticated);

        Assert.Equal((isTaken, isTaken), (_bob.Memory.Count > 0, _bob.TakePayloads().Count > 0));
    }

    [Fact]
    public void Wide_chunks_in_flight_should_fit_into_the_queue_of_a_link()
    {
        _alice.Peer.Broadcast("film", new byte[16 << 20], _now);
        var largest = 0;
        while (_alice.Host.TakeSent<BroadcastFrame>() is [_, ..] sent)
        {
            largest = Math.Max(largest, sent.Sum(each => FrameCodec.Encode(each.Frame).Length));
            foreach (var (to, frame) in sent)
                _alice.Peer.Receive(to, new AckFrame(frame.Header.Id, frame.Header.Height, Load: 0, Reached: 1), _now);
        }

        Assert.InRange(largest, 3 << 19, SendQueueLimits.Default.QueueBytes);
    }

    [Fact]
    public void A_member_that_has_crashed_should_not_hold_up_the_others()
    {
        const int Messages = 100;
        for (var i = 0; i < Messages; i++)
        {
            _now += TimeSpan.FromMilliseconds(20);
            _alice.Peer.Advance(_now);
            _alice.Peer.Broadcast("photo", new byte[100_000], _now);
            ExchangeWithBob();
        }

        Assert.InRange(_bob.Host.Delivered.Count, Messages - 5, Messages);
    }

    private void ExchangeWithBob()
    {
        while (_alice.Host.TakeSent<Frame>().FindAll(each => each.To.Id == _bob.Contact.Id) is [_, ..] sent)
        {
            sent.ForEach(each => Give(_bob, each.Frame, LinkTrust.Cluster));
            foreach (var (_, answer) in _bob.Host.TakeSent<Frame>().Where(each => each.To.Id == _alice.Contact.Id))
                _alice.Peer.Receive(_bob.Contact, answer, _now);
        }
    }

    private List<BroadcastFrame> Publish(int length)
    {
        _alice.Peer.Broadcast("film", new byte[length], _now);
        return _alice.TakePayloads();
    }

    private void Give(SignedPeer to, Frame frame, LinkTrust trust) => to.Peer.Peer.Receive(_alice.Contact, frame, _now, to.Host, trust);

    private void Link(SignedPeer peer, SignedPeer other, LinkAbilities abilities = OfMember)
    {
        peer.Meet(other.Contact, _now);
        peer.Peer.Peer.Handle(new HostCommand.TrustLink(other.Contact, LinkTrust.Cluster, abilities), _now, peer.Host);
        peer.Peer.Receive(other.Contact, new PingFrame(1), _now);
    }
}
