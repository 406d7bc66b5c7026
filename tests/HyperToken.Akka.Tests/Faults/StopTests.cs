using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.Tests.Faults;

/// <summary>A peer that stops leaves nothing behind.</summary>
public sealed class StopTests : FaultTestKit
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_peer_that_stops_should_leave_no_actor_no_id_and_no_link(bool leaves)
    {
        var peers = await StartNetworkAsync(6);
        var link = await IntroduceSilentAsync(peers[2]);
        var lookup = peers[2].FindNodeAsync(Silent.Id);
        await AskedSilentAsync<FindNodeFrame>();
        var number = (await peers[2].InspectAsync()).Counters.Lookups;
        IActorRef[] actors =
        [
            Watch(peers[2].Actor),
            await WatchChildAsync(peers[2], "routing-table"),
            await WatchChildAsync(peers[2], "transport"),
            await WatchChildAsync(peers[2], $"lookup-{number}"),
        ];
        var ids = Extension.InProcessNetwork.Count;
        await (leaves ? peers[2].LeaveAsync() : peers[2].KillAsync());

        await FishForTerminatedAsync(actors);
        await Assert.ThrowsAsync<PeerUnavailableException>(() => lookup);
        Assert.Equal(ids - 1, Extension.InProcessNetwork.Count);
        Assert.False(link.IsOpen);
        await AwaitAssertAsync(
            async () =>
            {
                foreach (var peer in peers.Where(peer => peer != peers[2]))
                    Assert.DoesNotContain((await peer.InspectAsync()).Links, contact => contact.Id == peers[2].Id);
            },
            WaitTimeout);
    }

    [Fact]
    public async Task A_request_to_a_peer_that_has_stopped_should_fail_at_once()
    {
        var peer = await StartPeerAsync(0);
        await peer.KillAsync();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => peer.JoinAsync().WaitAsync(WaitTimeout));
        await Assert.ThrowsAsync<PeerUnavailableException>(() => peer.LeaveAsync().WaitAsync(WaitTimeout));
        await peer.DisposeAsync();
    }

    [Fact]
    public async Task A_peer_that_is_disposed_should_have_given_its_links_every_message_with_a_receipt()
    {
        const int Messages = 100;
        var peers = await StartNetworkAsync(2);
        for (var i = 0; i < Messages; i++)
            await peers[1].BroadcastAsync("line", new byte[1]);

        await peers[1].DisposeAsync();
        Assert.Equal(Messages, (await peers[0].InspectAsync()).Counters.Delivered);
    }

    [Fact]
    public async Task A_peer_that_is_disposed_should_send_the_message_that_it_has_only_offered_to_a_slow_neighbour()
    {
        var peer = await StartPeerAsync(0);
        await IntroduceSilentAsync(peer);
        await peer.BroadcastAsync("never acknowledged", new byte[1]);
        await AskedSilentAsync<OfferFrame>();
        var offered = await peer.BroadcastAsync("only offered", new byte[1]);

        await peer.DisposeAsync();
        Assert.Equal(offered.Id, (await AskedSilentAsync<BroadcastFrame>()).Header.Id);
    }

    [Fact]
    public async Task A_message_that_comes_while_the_peer_leaves_should_be_refused()
    {
        var peers = await StartNetworkAsync(3);
        var leaving = peers[1].LeaveAsync();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => peers[1].BroadcastAsync("late", new byte[1]));
        await leaving;
    }

    [Fact]
    public async Task Peers_should_be_gone_when_their_actor_system_has_terminated()
    {
        var peers = await StartNetworkAsync(10);
        var network = Extension.InProcessNetwork;
        await Sys.Terminate().WaitAsync(WaitTimeout);
        Assert.Equal(0, network.Count);
        await Assert.ThrowsAsync<PeerUnavailableException>(() => peers[3].InspectAsync().WaitAsync(WaitTimeout));
    }

    /// <summary>The transport misses the opening of a link if the peer crashes or stops at that moment.</summary>
    [Fact]
    public async Task A_link_the_transport_never_heard_of_should_close_with_the_peer()
    {
        var peer = await StartPeerAsync(0);
        var link = await OpenUnheardOfAsync(peer);
        await peer.KillAsync();
        Assert.False(link.IsOpen);
    }

    [Fact]
    public async Task A_link_the_transport_never_heard_of_should_be_forgotten_when_the_other_side_closes_it()
    {
        var peer = await StartPeerAsync(0);
        var link = await OpenUnheardOfAsync(peer);
        Assert.Single((await peer.InspectAsync()).Links);
        link.Close(LinkCloseReason.Normal);
        await AwaitAssertAsync(async () => Assert.Empty((await peer.InspectAsync()).Links), WaitTimeout);
    }

    [Fact]
    public void A_peer_that_has_gone_should_take_no_new_link()
    {
        var (dialler, gone) = (new InProcessEndpoint(Silent, TestActor), Extension.InProcessNetwork.Listen(Silent, TestActor));
        gone.Close();
        Assert.False(Extension.InProcessNetwork.TryDial(
            dialler, Silent.Id, Extension.Settings.Link, FrameCodec.Encode(new PongFrame(1)), Instant.Zero, out _));
        Assert.False(Extension.InProcessNetwork.TryDial(gone, Silent.Id, Extension.Settings.Link, null, Instant.Zero, out _));
    }

    private async Task<ILink> OpenUnheardOfAsync(HyperTokenPeer peer)
    {
        Assert.True(Extension.InProcessNetwork.TryFind(peer.Id, out var endpoint));
        Assert.True(InProcessLink.TryOpen(new InProcessEndpoint(Silent, TestActor), endpoint, Extension.Settings.Link, out var near));
        near.TrySend(FrameCodec.Encode(new PongFrame(1)), Instant.Zero);
        await AwaitAssertAsync(async () => Assert.Single((await peer.InspectAsync()).Links), WaitTimeout);
        return near;
    }

    private async Task FishForTerminatedAsync(IReadOnlyCollection<IActorRef> actors)
    {
        var waiting = actors.ToHashSet();
        while (waiting.Count > 0)
            waiting.Remove(((Terminated)await FishForMessageAsync(message => message is Terminated, WaitTimeout)).ActorRef);
    }
}
