using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.FlowControl;

/// <summary>A leaf and a forwarding peer know which of their messages nobody else has.</summary>
public sealed class UnconfirmedMessagesTests
{
    private static readonly PeerSettings Settings =
        new() { Strategy = RoutingStrategy.Supernode, Supernode = SupernodePreset.Quick.Settings };

    private VirtualNetwork _network = Start(Settings);

    public static TheoryData<bool, int> Cases => new() { { true, 100 }, { true, 200_000 }, { false, 100 }, { false, 200_000 } };

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_message_should_count_until_it_is_acknowledged(bool isLeaf, int length)
    {
        var unconfirmed = Publish(Publisher(isLeaf), length);
        var bytes = unconfirmed.Bytes;
        Assert.Equal(1, unconfirmed.Count);
        Assert.InRange(bytes, length, 2 * length + 200);

        _network.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal((0, 0, bytes, 0), (unconfirmed.Count, unconfirmed.Bytes, unconfirmed.ConfirmedBytes, unconfirmed.GivenUp));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(200_000)]
    public void A_message_that_is_given_up_should_be_no_progress_and_be_remembered(int length)
    {
        _network = Start(Settings with { Broadcast = new BroadcastSettings { KeepsWhileOffline = false } });
        var publisher = Publisher(isLeaf: false);
        _network.CanReach = (from, _) => from != publisher;
        var unconfirmed = Publish(publisher, length);

        _network.RunFor(TimeSpan.FromMinutes(3));

        Assert.Equal((0, 0, 0, 1), (unconfirmed.Count, unconfirmed.Bytes, unconfirmed.ConfirmedBytes, unconfirmed.GivenUp));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_message_should_count_while_its_peer_is_offline_and_arrive_when_it_returns(bool isLeaf, int length)
    {
        var publisher = Publisher(isLeaf);
        _network.CanReach = (from, to) => from != publisher && to != publisher;
        var unconfirmed = Publish(publisher, length);
        _network.RunFor(TimeSpan.FromMinutes(10));
        Assert.Equal(1, unconfirmed.Count);

        _network.CanReach = (_, _) => true;
        _network.RunFor(TimeSpan.FromMinutes(10));

        Assert.Equal((0, 0), (unconfirmed.Count, unconfirmed.GivenUp));
        Assert.All(_network.Alive.Where(node => node != publisher), node => Assert.Single(node.Delivered));
    }

    /// <summary>Meanwhile the leaf has elected itself, so a leaf of the others may attach to it before it meets a supernode.</summary>
    [Theory]
    [InlineData(110, false)]
    [InlineData(600, false)]
    [InlineData(600, true)]
    public void The_message_of_a_leaf_that_was_offline_should_arrive_if_a_leaf_reaches_it_first(int offlineSeconds, bool newLeafFails)
    {
        var publisher = Publisher(isLeaf: true);
        _network.CanReach = (from, to) => from != publisher && to != publisher;
        Publish(publisher, length: 100);
        _network.RunFor(TimeSpan.FromSeconds(offlineSeconds));
        var others = _network.Alive.Where(node => node != publisher).ToList();

        var newLeaf = _network.Add();
        _network.CanReach = (from, to) => others.Contains(from) == others.Contains(to);
        newLeaf.Do(peer => peer.Join([publisher.Contact], _network.Now));
        _network.RunUntil(() => publisher.Peer.Peer.Outbox.Unconfirmed.Count == 0);
        Assert.Equal(0, publisher.Peer.Peer.Neighbours.Table.Count);
        _network.RunFor(TimeSpan.FromSeconds(15));

        _network.CanReach = (from, to) => !newLeafFails || (from != newLeaf && to != newLeaf);
        _network.RunFor(TimeSpan.FromMinutes(3));

        Assert.All(others, node => Assert.Single(node.Delivered));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_heartbeat_of_a_relay_should_not_count(bool isLeaf)
    {
        var publisher = Publisher(isLeaf);
        _network.CanReach = (from, _) => from != publisher;
        var unconfirmed = Publish(publisher, length: 100, InternalMessageTypes.Relay);
        Assert.Equal(0, unconfirmed.Count);

        _network.RunFor(TimeSpan.FromMinutes(3));

        Assert.Equal((0, 0), (unconfirmed.Count, unconfirmed.GivenUp));
    }

    private static VirtualNetwork Start(PeerSettings settings)
    {
        var network = new VirtualNetwork(settings, seed: 1);
        network.JoinAll(20, TimeSpan.FromMilliseconds(200));
        network.RunFor(TimeSpan.FromSeconds(60));
        return network;
    }

    private VirtualNode Publisher(bool isLeaf) => _network.Alive.First(node => RoleNetwork.IsSupernode(node) != isLeaf);

    private UnconfirmedMessages Publish(VirtualNode node, int length, string type = "line")
    {
        node.Do(peer => peer.Peer.Outbox.SendAlone(type, new byte[length], peer.Peer.BeginTurn(_network.Now, node)));
        return node.Peer.Peer.Outbox.Unconfirmed;
    }
}
