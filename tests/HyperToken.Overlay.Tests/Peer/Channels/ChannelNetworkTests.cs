using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer.Channels;

/// <summary>Channels among servers whose frames are encoded and decoded.</summary>
public sealed class ChannelNetworkTests
{
    private static readonly ChannelId Poker = ChannelId.Of("poker"), Chess = ChannelId.Of("chess");
    private static readonly PeerSettings Settings = new() { Strategy = RoutingStrategy.Auto };

    private readonly List<(VirtualNode Node, ChannelSignal Signal)> _signals = [];

    [Fact]
    public void A_network_without_channels_should_not_start_the_feature()
    {
        var network = Start(Settings, peers: 10);

        network.Nodes[0].Do(peer => peer.Broadcast("coin", new byte[1], network.Now));
        network.RunFor(TimeSpan.FromMinutes(1));

        Assert.All(network.Nodes, node => Assert.Null(node.Peer.Peer.Features.ChannelsIfStarted));
    }

    [Fact]
    public void A_keeper_that_hides_the_others_should_not_keep_a_member_alone()
    {
        var network = Start(Settings, peers: 12);
        var byDistance = network.Nodes.OrderBy(node => Poker.Key.DistanceTo(node.Id)).ToArray();
        foreach (var liar in byDistance[..2])
            liar.Lie = frame => frame is ChannelFrame { Content: VisitFrame visit } asked
                ? asked with { Content = new VisitReplyFrame([], visit.Path, FurtherReplies: 0) }
                : null;

        var members = byDistance[6..];
        Array.ForEach(members, member => Join(network, member, Poker));
        network.RunFor(TimeSpan.FromSeconds(30));

        Assert.All(members, member => Assert.Equal(members.Length - 1, ((ServerRole)ScopeOf(member, Poker).Role).Participants.Table.Count));
    }

    [Fact]
    public void A_busy_channel_should_not_push_out_the_messages_of_a_quiet_one()
    {
        const int MaxBytes = 1 << 20;
        var repair = Settings.Broadcast.Repair with { MaxBytes = MaxBytes };
        var network = Start(Settings with { Broadcast = Settings.Broadcast with { Repair = repair } }, peers: 2);
        ChannelId[] busy = [Chess, ChannelId.Of("go")];
        foreach (var channel in busy.Append(Poker))
            network.Nodes.ForEach(node => Join(network, node, channel));

        Broadcast(network, network.Nodes[0], Poker, bytes: 100);
        for (var i = 0; i < 200; i++)
        {
            Broadcast(network, network.Nodes[0], busy[i % 2], bytes: 20_000);
            network.RunFor(TimeSpan.FromMilliseconds(50));
        }

        Assert.Equal(201, _signals.Count(each => each.Signal is ChannelDelivery));
        Assert.All(network.Nodes, node =>
        {
            Assert.InRange(node.Peer.Peer.Features.Channels.Bytes, MaxBytes / 2, MaxBytes);
            Assert.Equal(1, ScopeOf(node, Poker).Memory.Count);
        });
    }

    [Fact]
    public void A_member_should_be_told_of_the_messages_that_expired_while_it_was_cut_off()
    {
        var network = Start(Settings, peers: 8);
        var members = network.Nodes[..3];
        members.ForEach(member => Join(network, member, Poker));
        Broadcast(network, members[0], Poker, bytes: 1);
        network.RunFor(TimeSpan.FromSeconds(5));

        network.CanReach = (from, to) => from != members[2] && to != members[2];
        Broadcast(network, members[0], Poker, bytes: 2);
        network.RunFor(TimeSpan.FromMinutes(3));
        network.CanReach = static (_, _) => true;
        Broadcast(network, members[0], Poker, bytes: 3);
        network.RunFor(TimeSpan.FromMinutes(5));

        var told = _signals.Where(each => each.Node == members[2]).Select(each => each.Signal).ToArray();
        Assert.Equal([1, 3], told.OfType<ChannelDelivery>().Select(delivery => delivery.Body.Payload.Length));
        Assert.Contains(told, signal => signal is ScopedSignal { Signal: BroadcastsLost { Count: 1 } });
    }

    [Fact]
    public void A_new_member_should_find_the_others_after_all_keepers_have_crashed()
    {
        var network = Start(Settings, peers: 20);
        var byDistance = network.Nodes.OrderBy(node => Poker.Key.DistanceTo(node.Id)).ToArray();
        Join(network, byDistance[^1], Poker);
        network.RunFor(TimeSpan.FromMinutes(10));

        Array.ForEach(byDistance[..5], keeper => keeper.Crash());
        network.RunFor(TimeSpan.FromSeconds(30));
        Join(network, byDistance[^2], Poker);
        Broadcast(network, byDistance[^1], Poker, bytes: 1);
        network.RunFor(TimeSpan.FromSeconds(30));

        Assert.Equal([byDistance[^2]], _signals.Where(each => each.Signal is ChannelDelivery).Select(each => each.Node));
    }

    [Fact]
    public void A_server_that_has_not_reached_its_network_should_keep_its_messages_and_not_believe_that_it_is_alone()
    {
        var network = Start(Settings, peers: 3);
        Join(network, network.Nodes[0], Poker);
        var offline = Watch(network.Add());
        offline.Do(peer => peer.Handle(new NetworkExpected(IsExpected: true), network.Now));
        Join(network, offline, Poker);

        Broadcast(network, offline, Poker, bytes: 1);
        Run(network, offline, Poker, (scope, turn) => scope.Role.ListMembers(turn));
        network.RunFor(TimeSpan.FromMinutes(10));
        offline.Do(peer => peer.Join([network.Nodes[1].Contact], network.Now));
        network.RunFor(TimeSpan.FromSeconds(30));

        Assert.Contains(_signals, each => each.Signal is MembersListed { IsPartial: true });
        Assert.Equal([network.Nodes[0]], _signals.Where(each => each.Signal is ChannelDelivery).Select(each => each.Node));
    }

    [Fact]
    public void All_channels_of_an_offline_peer_should_share_its_room_and_a_leave_should_report_what_is_lost()
    {
        var repair = Settings.Broadcast.Repair with { MaxBytes = 1 << 20 };
        var network = new VirtualNetwork(Settings with { Broadcast = Settings.Broadcast with { Repair = repair } });
        var offline = Watch(network.Add());
        offline.Do(peer => peer.Handle(new NetworkExpected(IsExpected: true), network.Now));
        foreach (var channel in (ChannelId[])[Poker, Chess])
        {
            Join(network, offline, channel);
            for (var i = 0; i < 30; i++)
                Broadcast(network, offline, channel, bytes: 20_000);
        }

        network.RunFor(TimeSpan.FromSeconds(1));
        Assert.True(ScopeOf(offline, Chess).Broadcasts.Outbox.IsOfflineBacklogFull);
        Run(network, offline, Poker, (scope, turn) => scope.Leave(turn));
        network.RunFor(TimeSpan.FromSeconds(9));
        Assert.DoesNotContain(_signals, each => each.Signal is ChannelLeft);
        network.RunFor(TimeSpan.FromSeconds(2));

        Assert.Contains((offline, new ChannelLeft(Poker, Unconfirmed: 30)), _signals);
        Assert.False(ScopeOf(offline, Chess).Broadcasts.Outbox.IsOfflineBacklogFull);
    }

    private static ChannelScope ScopeOf(VirtualNode node, ChannelId channel) => node.Peer.Peer.Features.Channels.Find(channel)!;

    private static void Broadcast(VirtualNetwork network, VirtualNode node, ChannelId channel, int bytes) =>
        Run(network, node, channel, (scope, turn) => scope.Broadcasts.Outbox.Add("move", new byte[bytes], clientId: null, turn));

    private static void Run(VirtualNetwork network, VirtualNode node, ChannelId channel, Action<ChannelScope, Turn> input)
    {
        var scope = ScopeOf(node, channel);
        node.Do(peer => peer.Run(turn => peer.Peer.Features.Channels.Run(scope, turn, inner => input(scope, inner)), network.Now));
    }

    private void Join(VirtualNetwork network, VirtualNode node, ChannelId channel)
    {
        node.Do(peer => peer.Run(turn => peer.Peer.Features.Channels.Join(channel, hasValidator: false, turn), network.Now));
        network.RunUntil(() => _signals.Contains((node, new ChannelJoined(channel))));
    }

    private VirtualNetwork Start(PeerSettings settings, int peers)
    {
        var network = new VirtualNetwork(settings);
        network.JoinAll(peers, every: TimeSpan.FromMilliseconds(200));
        network.Nodes.ForEach(node => Watch(node));
        return network;
    }

    private VirtualNode Watch(VirtualNode node)
    {
        node.Signalled = signal =>
        {
            if (signal is ChannelSignal scoped)
                _signals.Add((node, scoped));
        };
        return node;
    }
}
