using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Supernode;

/// <summary>Peers that are supernodes by configuration, among others that qualify by their score.</summary>
public sealed class PermanentSupernodeTests
{
    private static readonly PeerSettings Ordinary =
        new() { Strategy = RoutingStrategy.Supernode, Supernode = SupernodePreset.Quick.Settings };
    private static readonly PeerSettings Permanent = Ordinary with { Supernode = Ordinary.Supernode with { IsPermanent = true } };
    private readonly VirtualNetwork _network = new(Ordinary);

    [Fact]
    public void It_should_serve_from_its_start_without_an_election()
    {
        var relay = Join(Permanent);
        Assert.Equal((PeerRole.Supernode, ContactMode.Server), (relay.Peer.Role!.Role, relay.Contact.Mode));

        // With more, it would invite some of them to be supernodes.
        var leaves = Enumerable.Range(0, 2).Select(_ => Join(Ordinary, relay)).ToArray();
        _network.RunFor(TimeSpan.FromSeconds(1));

        Assert.All(leaves, leaf => Assert.Equal(relay.Id, RoleNetwork.RoleOf(leaf).Primary?.Id));
        Assert.Equal(2, RoleNetwork.RoleOf(relay).PrimaryLeaves.Count);
    }

    [Fact]
    public void It_should_stay_one_where_there_are_far_too_many_while_others_step_down()
    {
        var relays = Enumerable.Range(0, 15).Select(_ => Join(Permanent, _network.Nodes)).ToArray();
        var others = Enumerable.Range(0, 15)
            .Select(_ => Join(Ordinary with { Strategy = RoutingStrategy.Kademlia }, _network.Nodes))
            .ToArray();
        foreach (var other in others)
            other.Do(peer => peer.SwitchStrategy(RoutingStrategy.Supernode, _network.Now));

        Assert.All(others, other => Assert.Equal(PeerRole.Supernode, other.Peer.Role!.Role));
        _network.RunFor(TimeSpan.FromMinutes(2));

        Assert.All(relays, relay => Assert.Equal(PeerRole.Supernode, relay.Peer.Role!.Role));
        Assert.All(others, other => Assert.Equal(PeerRole.Leaf, other.Peer.Role!.Role));
    }

    [Fact]
    public void One_that_joins_through_a_leaf_should_be_known_to_all_supernodes_and_get_leaves()
    {
        var first = Join(Ordinary);
        _network.RunFor(TimeSpan.FromSeconds(20));
        for (var i = 0; i < 60; i++)
            Join(Ordinary, first);

        _network.RunFor(TimeSpan.FromMinutes(1));
        var leaf = _network.Nodes.First(node => !RoleNetwork.IsSupernode(node));
        var relay = Join(Permanent, leaf);
        _network.RunFor(TimeSpan.FromSeconds(20));

        Assert.All(
            _network.Nodes.Where(RoleNetwork.IsSupernode).Where(node => node != relay),
            node => Assert.True(node.Peer.Peer.Neighbours.Table.Contains(relay.Id)));
        Assert.NotEmpty(RoleNetwork.RoleOf(relay).PrimaryLeaves);
    }

    private VirtualNode Join(PeerSettings settings, params IEnumerable<VirtualNode> seeds)
    {
        Contact[] contacts = [.. seeds.Select(seed => seed.Contact)];
        var node = _network.Add(settings);
        node.Do(peer => peer.Join(contacts, _network.Now));
        return node;
    }
}
