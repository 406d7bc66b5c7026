using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast;

/// <summary>A peer with the default settings publishes while it reaches nobody.</summary>
public sealed class OfflinePublisherTests
{
    private const int Lines = 30;
    private const int Large = 2_000_000;
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(10);
    private VirtualNetwork _network = null!;
    private VirtualNode _publisher = null!;

    public enum Kind
    {
        Tree,
        Epidemic,
        Naive,
        Supernode,
        Leaf,
    }

    /// <summary>Outages that are shorter than the retention, about as long, and longer.</summary>
    public static IEnumerable<object[]> Outages =>
        from kind in Enum.GetValues<Kind>()
        from seconds in (int[])[20, 115, 125, 600]
        select new object[] { kind, seconds };

    private IEnumerable<VirtualNode> Others => _network.Alive.Where(node => node != _publisher);

    [Theory]
    [MemberData(nameof(Outages))]
    public void All_lines_should_arrive_once_when_it_is_back_and_nobody_be_alarmed(Kind kind, int seconds)
    {
        Start(kind, peers: 30);

        GoOffline();
        PublishLines(TimeSpan.FromSeconds(seconds));
        ComeBack();

        AssertAllHaveTheLines();
        Assert.DoesNotContain(Others, node => node.Has<AbsenceNoticed>() || node.Has<BroadcastsLost>());
    }

    [Fact]
    public void All_lines_should_arrive_if_its_dials_have_failed_at_once()
    {
        Start(Kind.Tree, peers: 2);

        GoOffline();
        _publisher.Do(peer => peer.Handle(new SendFailed(_network.Nodes[0].Contact, Frame: null), _network.Now));
        PublishLines(Long);
        ComeBack();

        AssertAllHaveTheLines();
    }

    [Fact]
    public void All_lines_should_arrive_if_it_was_offline_when_it_tried_to_join()
    {
        Start(Kind.Tree, peers: 5);
        _publisher = _network.Add();

        GoOffline();
        _publisher.Do(peer => peer.Join([_network.Nodes[0].Contact], _network.Now));
        PublishLines(Long);
        ComeBack();

        AssertAllHaveTheLines();
    }

    [Fact]
    public void All_lines_should_arrive_if_it_goes_offline_again_while_it_sends_them()
    {
        Start(Kind.Tree, peers: 10);
        GoOffline();
        PublishLines(Long);
        _network.CanReach = static (_, _) => true;
        _network.RunUntil(() => Others.Any(node => node.Delivered.Count > 0));

        GoOffline();
        _network.RunFor(Long);
        ComeBack();

        AssertAllHaveTheLines();
    }

    [Theory]
    [InlineData(Kind.Tree)]
    [InlineData(Kind.Leaf)]
    public void A_large_message_should_arrive_when_it_is_back_and_make_no_progress_before(Kind kind)
    {
        Start(kind, peers: 10);

        GoOffline();
        _publisher.Do(peer => peer.Broadcast("film", new byte[Large], _network.Now));
        _network.RunFor(Long);
        Assert.False(_publisher.Has<BroadcastProgressed>());
        ComeBack();

        Assert.All(Others, node => Assert.Equal(Large, Assert.Single(node.Delivered).Payload.Length));
        Assert.Equal(Large, _publisher.Last<BroadcastProgressed>().Bytes);
        AssertNothingIsLeft();
    }

    [Fact]
    public void A_peer_whose_last_neighbour_has_said_goodbye_should_keep_nothing_for_the_next()
    {
        Start(Kind.Tree, peers: 2);
        _publisher.Do(peer => peer.Receive(_network.Nodes[0].Contact, GoodbyeFrame.Instance, _network.Now));
        _network.Nodes[0].Crash();
        PublishLines(Long);

        var newcomer = _network.Add();
        newcomer.Do(peer => peer.Join([_publisher.Contact], _network.Now));
        _network.RunFor(Long);

        Assert.Equal(1, newcomer.Last<JoinCompleted>().Contacts);
        Assert.Empty(newcomer.Delivered);
        AssertNothingIsLeft();
    }

    [Fact]
    public void A_message_that_all_others_reject_should_not_be_kept()
    {
        Start(Kind.Supernode, peers: 3);
        foreach (var node in Others)
            node.Validate(static _ => MessageVerdict.Ignore);

        _publisher.Do(peer => peer.Broadcast("junk", new byte[1], _network.Now));
        _network.RunFor(Long);

        Assert.Equal(0, _publisher.Peer.Peer.Outbox.Unconfirmed.Count);
    }

    private void Start(Kind kind, int peers)
    {
        _network = new VirtualNetwork(kind switch
        {
            Kind.Tree => new PeerSettings(),
            Kind.Epidemic => new PeerSettings { Broadcast = new BroadcastSettings { Plan = BroadcastPlan.Epidemic } },
            Kind.Naive => new PeerSettings { Strategy = RoutingStrategy.Naive },
            _ => new PeerSettings { Strategy = RoutingStrategy.Supernode },
        });
        _network.JoinAll(peers, TimeSpan.FromMilliseconds(200));
        _network.RunFor(TimeSpan.FromMinutes(5));
        _publisher = _network.Nodes.Last(node => node.Peer.Peer.Neighbours.IsLeaf == (kind == Kind.Leaf));
    }

    private void GoOffline() => _network.CanReach = (from, to) => from != _publisher && to != _publisher;

    private void ComeBack()
    {
        _network.CanReach = static (_, _) => true;
        _network.RunFor(Long);
    }

    private void PublishLines(TimeSpan during)
    {
        for (var line = 0; line < Lines; line++)
        {
            _publisher.Do(peer => peer.Broadcast("line", new byte[1], _network.Now));
            _network.RunFor(during / Lines);
        }
    }

    private void AssertAllHaveTheLines()
    {
        Assert.All(Others, node => Assert.Equal(Enumerable.Range(1, Lines), node.Delivered.Select(line => (int)line.Sequence).Order()));
        AssertNothingIsLeft();
    }

    private void AssertNothingIsLeft()
    {
        var peer = _publisher.Peer.Peer;
        Assert.Equal(
            (0, 0, 0, true),
            (peer.Outbox.Unconfirmed.Count, peer.Outbox.Unconfirmed.Bytes, peer.Outbox.Unconfirmed.GivenUp, peer.Outbox.IsAllAcknowledged));
    }
}
