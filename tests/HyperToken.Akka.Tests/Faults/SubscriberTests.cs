using Akka.Actor;
using Akka.Event;
using HyperToken.Peers;

namespace HyperToken.Tests.Faults;

/// <summary>A subscription ends with its subscriber and with its peer.</summary>
public sealed class SubscriberTests : FaultTestKit
{
    [Fact]
    public async Task A_subscriber_that_stops_should_be_forgotten()
    {
        var peers = await StartNetworkAsync(2);
        var probe = CreateTestProbe();
        await peers[1].SubscribeAsync(probe.Ref);
        Sys.Stop(probe.Ref);
        await ForgottenAsync(this, peers[1], publisher: peers[0]);
    }

    [Fact]
    public async Task The_actor_that_calls_a_subscribed_method_should_stop_with_its_peer()
    {
        var peer = await StartPeerAsync(0);
        await peer.SubscribeAsync(_ => { });
        var subscriber = Watch(await Sys.ActorSelection(peer.Actor.Path.Parent / "$a").ResolveOne(WaitTimeout));
        await peer.KillAsync();
        await ExpectTerminatedAsync(subscriber, WaitTimeout);
    }

    [Fact]
    public async Task A_subscription_to_a_peer_that_has_stopped_should_fail_and_leave_no_actor()
    {
        var peer = await StartPeerAsync(0);
        await peer.KillAsync();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => peer.SubscribeAsync(_ => { }).WaitAsync(WaitTimeout));
        await AwaitAssertAsync(
            () => Assert.ThrowsAsync<ActorNotFoundException>(
                () => Sys.ActorSelection(peer.Actor.Path.Parent / "$a").ResolveOne(WaitTimeout)),
            WaitTimeout);
    }

    /// <summary>Waits until the peer has stopped delivering messages to dead subscribers.</summary>
    internal static async Task ForgottenAsync(LiveTestKit kit, HyperTokenPeer peer, HyperTokenPeer publisher)
    {
        var letters = kit.CreateTestProbe();
        var alive = kit.CreateTestProbe();
        kit.Sys.EventStream.Subscribe(letters.Ref, typeof(DeadLetter));
        await peer.SubscribeAsync(alive.Ref);
        await kit.AwaitAssertAsync(
            async () =>
            {
                var receipt = await publisher.BroadcastAsync("line", new byte[1]);
                await alive.FishForMessageAsync(
                    notification => notification is MessageReceived message && message.Id == receipt.Id, TimeSpan.FromSeconds(10));

                // The marker is sent after the message, so any dead letter for the message comes first.
                var marker = new object();
                kit.Sys.DeadLetters.Tell(marker);
                while ((await letters.ExpectMsgAsync<DeadLetter>(TimeSpan.FromSeconds(10))).Message is var letter && letter != marker)
                    Assert.False(letter is MessageReceived message && message.Id == receipt.Id);
            },
            TimeSpan.FromSeconds(30));
    }
}
