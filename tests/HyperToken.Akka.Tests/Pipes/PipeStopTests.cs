using System.Runtime.CompilerServices;
using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.Tests.Pipes;

/// <summary>Links leave nothing behind: no actor, no stream, no task.</summary>
public sealed class PipeStopTests : PipeTestKit
{
    [Fact]
    public async Task A_stopped_peer_should_leave_no_link_at_any_other_and_no_memory()
    {
        var peers = await StartNetworkAsync(8);
        var links = await StopOneAsync(peers);
        await AwaitAssertAsync(
            () =>
            {
                GC.Collect();
                GC.WaitForPendingFinalizers();
                Assert.DoesNotContain(links, link => link.IsAlive);
            },
            WaitTimeout);
    }

    [Fact]
    public async Task A_link_that_stands_still_should_end_with_its_peer()
    {
        var peer = await StartPeerAsync(0);
        var far = await IntroduceAsync(peer);
        for (var i = 0; i < 20; i++)
            await peer.BroadcastAsync("line", new byte[1000]);

        Assert.True(Extension.InProcessNetwork.TryFind(peer.Id, out var endpoint));
        var link = Assert.IsType<StreamLink>(Assert.Single(endpoint.OpenConnections));
        var actor = Watch(await LinkActorAsync(peer, FarEnd.Self.Id));
        await peer.KillAsync();

        await ExpectTerminatedAsync(actor, WaitTimeout);
        Assert.True(link.IsEnded);
        Assert.Empty(endpoint.OpenConnections);
        Assert.Equal(LinkCloseReason.Gone, (await far.ReadToEndAsync()).Reason);
        await link.Stopped.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_link_whose_actor_crashes_should_be_lost_and_another_be_opened_when_it_is_needed()
    {
        var peers = await StartNetworkAsync(2);
        var actor = Watch(await LinkActorAsync(peers[0], peers[1].Id));
        actor.Tell(Kill.Instance);
        await ExpectTerminatedAsync(actor, WaitTimeout);
        await AwaitAssertAsync(async () => Assert.True((await peers[0].FindNodeAsync(peers[1].Id)).Found), WaitTimeout);
    }

    [Fact]
    public async Task A_peer_that_leaves_should_stay_until_its_last_message_is_acknowledged()
    {
        var peer = await StartPeerAsync(0, settings: PipeSettings("hypertoken.publish.leave-wait = 1 m"));
        var far = await IntroduceAsync(peer);
        var last = await peer.BroadcastAsync("last", new byte[100]);
        var leaving = peer.LeaveAsync();

        // The far end has not acknowledged, so the peer offers it the message. The offer proves that the peer still runs.
        Frame? frame = null;
        while (frame is not OfferFrame)
        {
            Assert.Equal(FrameError.None, FrameCodec.TryDecode((await far.ReadAsync()).Frame, FrameCodec.DefaultMaxFrameBytes, out frame));
            Assert.IsNotType<GoodbyeFrame>(frame);
        }

        await far.WriteAsync(new HaveFrame(last.Id, ((OfferFrame)frame).Height));
        await far.ReadAsync<GoodbyeFrame>();
        await far.WriteCloseReasonAsync(LinkCloseReason.Normal);
        await leaving.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_peer_that_leaves_should_have_said_goodbye_to_all_who_read()
    {
        var peer = await StartPeerAsync(0, settings: PipeSettings("hypertoken.publish.leave-wait = 0 s"));
        var far = await IntroduceAsync(peer);
        for (var i = 0; i < 20; i++)
            await peer.BroadcastAsync("line", new byte[1000]);

        var leaving = peer.LeaveAsync();
        await far.ReadAsync<GoodbyeFrame>();
        Assert.Equal(LinkCloseReason.Leaving, (await far.ReadToEndAsync()).Reason);
        await far.WriteCloseReasonAsync(LinkCloseReason.Normal);
        await leaving.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_peer_that_leaves_should_have_sent_what_was_published_before()
    {
        const int Messages = 50;
        using var keys = KeyPair.Generate();
        var settings = PipeSettings("hypertoken { strategy = naive, publish.leave-wait = 0 s }");
        var peer = await Extension.StartPeerAsync(
            new PeerOptions { Keys = keys, Address = "ws://127.0.0.1:1/overlay", Settings = settings });
        var far = Connect(peer);
        await far.HelloAsync();
        await AwaitAssertAsync(async () => Assert.NotNull(await LinkToFarEndAsync(peer)), WaitTimeout);
        var published = Enumerable.Range(0, Messages).Select(i => peer.BroadcastAsync("line", BitConverter.GetBytes(i))).ToArray();
        var leaving = peer.LeaveAsync();
        for (var received = 0; received < Messages;)
            received += (await far.ReadAsync<BroadcastFrame>()).Envelope.Count;

        await far.ReadToEndAsync();
        await far.WriteCloseReasonAsync(LinkCloseReason.Normal);
        await Task.WhenAll([leaving, .. published]).WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_receiver_that_stands_still_should_keep_nobody_from_leaving()
    {
        var peer = await StartPeerAsync(0, settings: PipeSettings("hypertoken { link.close-timeout = 20 ms, publish.leave-wait = 20 ms }"));
        await IntroduceAsync(peer);
        for (var i = 0; i < 20; i++)
            await peer.BroadcastAsync("line", new byte[1000]);

        await peer.LeaveAsync().WaitAsync(WaitTimeout);
    }

    /// <summary>A separate method, so that the test's local variables keep nothing alive.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task<WeakReference[]> StopOneAsync(HyperTokenPeer[] peers)
    {
        Assert.True(Extension.InProcessNetwork.TryFind(peers[3].Id, out var endpoint));
        var links = endpoint.OpenConnections.Select(link => new WeakReference(link)).ToArray();
        Assert.Equal(7, links.Length);
        await peers[3].KillAsync();
        await AwaitAssertAsync(
            async () =>
            {
                foreach (var peer in peers.Where(peer => peer != peers[3]))
                    Assert.DoesNotContain((await peer.InspectAsync()).LinkReports, link => link.Contact.Id == peers[3].Id);
            },
            WaitTimeout);
        Assert.Empty(endpoint.OpenConnections);
        return links;
    }
}
