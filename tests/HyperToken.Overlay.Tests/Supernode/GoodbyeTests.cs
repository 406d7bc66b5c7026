using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Supernode;

/// <summary>A supernode shuts down gracefully, as in a rolling update, while one of its leaves publishes.</summary>
public sealed class GoodbyeTests
{
    private static readonly TimeSpan FewHops = TimeSpan.FromMilliseconds(60);

    private readonly VirtualNetwork _network =
        new(new PeerSettings { Strategy = RoutingStrategy.Supernode, Supernode = SupernodePreset.Quick.Settings }, seed: 1);

    private readonly VirtualNode _leaf;
    private readonly VirtualNode _primary;

    public GoodbyeTests()
    {
        _network.JoinAll(30, TimeSpan.FromMilliseconds(200));
        _network.RunFor(TimeSpan.FromSeconds(60));
        _leaf = _network.Alive.First(node => RoleNetwork.RoleOf(node) is { IsLeaf: true, Supernodes.Count: > 1 });
        _primary = _network.Find(RoleNetwork.RoleOf(_leaf).Primary!.Id);
    }

    [Fact]
    public void A_leaf_should_give_up_a_supernode_that_says_goodbye()
    {
        SayGoodbye();
        _network.RunFor(FewHops);

        var role = RoleNetwork.RoleOf(_leaf);
        Assert.DoesNotContain(role.Supernodes, supernode => supernode.Id == _primary.Id);
        Assert.Contains(RoleNetwork.RoleOf(_network.Find(role.Primary!.Id)).PrimaryLeaves, leaf => leaf.Id == _leaf.Id);
    }

    [Fact]
    public void A_supernode_should_not_leave_before_it_has_passed_on_what_it_has_acknowledged_to_a_leaf()
    {
        _network.CanReach = (from, to) => from != _primary || to == _leaf;
        _leaf.Do(peer => peer.Peer.Outbox.SendAlone("line", new byte[10], peer.Peer.BeginTurn(_network.Now, _leaf)));
        _network.RunUntil(() => _leaf.Peer.Peer.Outbox.IsAllAcknowledged);
        Assert.False(_primary.Peer.Peer.Outbox.IsAllAcknowledged);

        _network.CanReach = static (_, _) => true;
        _network.RunUntil(() => _primary.Peer.Peer.Outbox.IsAllAcknowledged);
        _primary.IsAlive = false;
        _network.RunFor(FewHops);
        Assert.All(_network.Alive.Where(RoleNetwork.IsSupernode), supernode => Assert.Single(supernode.Delivered));
    }

    private void SayGoodbye()
    {
        _primary.Send(_leaf.Contact, GoodbyeFrame.Instance);
        _network.CanReach = (_, to) => to != _primary;
    }
}
