using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>
/// A leaf joins a network in which nothing else is published. The two supernodes send their digests to each other. The leaf can reach
/// only one of them, so no standby announces messages to it.
/// </summary>
public sealed class NewLeafTests
{
    private static readonly PeerSettings LeafSettings = new() { Strategy = RoutingStrategy.Hybrid };

    private readonly VirtualNetwork _network = new(LeafSettings with { Supernode = new SupernodeSettings { IsPermanent = true } });
    private readonly VirtualNode _primary;
    private readonly VirtualNode _leaf;

    public NewLeafTests()
    {
        _network.JoinAll(2, TimeSpan.FromMilliseconds(50));
        _network.RunFor(TimeSpan.FromSeconds(1));
        _primary = _network.Nodes[0];
        _leaf = _network.Add(LeafSettings);
        _network.CanReach = (from, to) => from == _primary || to == _primary;
    }

    [Fact]
    public void It_should_get_a_message_that_its_primary_had_just_before_it_attached()
    {
        Join();
        Publish();
        Assert.Empty(_primary.Peer.Peer.Neighbours.Role!.PrimaryLeaves);

        _network.RunFor(TimeSpan.FromSeconds(5));

        Assert.Single(_leaf.Delivered);
    }

    [Fact]
    public void It_should_get_a_message_that_it_missed_right_after_its_join()
    {
        Join();
        _network.RunUntil(_leaf.Has<JoinCompleted>);
        PublishWhileLeafDropsPayloads();

        _network.RunFor(TimeSpan.FromSeconds(5));

        Assert.Single(_leaf.Delivered);
    }

    [Fact]
    public void It_should_get_a_message_that_it_missed_just_before_its_primary_returned()
    {
        Join();
        _network.RunFor(TimeSpan.FromSeconds(20));
        PublishWhileLeafDropsPayloads();

        _leaf.Do(peer => peer.Handle(new ContactReturned(_primary.Contact), _network.Now));
        _network.RunFor(TimeSpan.FromSeconds(15));

        Assert.Single(_leaf.Delivered);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(600)]
    public void It_should_get_the_only_message_before_it_expires_if_it_missed_that_later(int silentSeconds)
    {
        Join();
        _network.RunFor(TimeSpan.FromSeconds(silentSeconds));
        PublishWhileLeafDropsPayloads();

        _network.RunFor(LeafSettings.Broadcast.Repair.Window);

        Assert.Single(_leaf.Delivered);
    }

    [Fact]
    public void It_should_not_get_a_message_from_before_its_start()
    {
        Publish();
        _network.RunFor(TimeSpan.FromMilliseconds(100));

        Join();
        _network.RunFor(LeafSettings.Broadcast.Repair.Window);

        Assert.Empty(_leaf.Delivered);
    }

    private void Join() => _leaf.Do(peer => peer.Join([_primary.Contact], _network.Now));

    private void Publish() => _primary.Do(peer => peer.Broadcast("line", new byte[1], _network.Now));

    private void PublishWhileLeafDropsPayloads()
    {
        _leaf.Drops = frame => frame is BroadcastFrame;
        Publish();
        _network.RunFor(TimeSpan.FromMilliseconds(100));
        _leaf.Drops = null;
        Assert.Empty(_leaf.Delivered);
    }
}
