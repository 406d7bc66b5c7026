using Akka.Actor;
using HyperToken.Overlay.Clients;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>Clients that send more than the relay's peer publishes.</summary>
public sealed class BusyPeerTests
{
    [Fact]
    public async Task A_client_that_was_held_up_should_go_on_when_the_peer_has_caught_up()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { MessageLimit = null });
        using var reader = await relay.ConnectAsync();
        using var sender = await relay.ConnectAsync();
        var pause = new TaskCompletionSource();
        var resumed = relay.Peer.Sender.HoldBroadcastsAsync(pause.Task);
        for (var i = 0; i < 700; i++)
            await sender.SendAsync($"{{\"type\":\"n{i}\"}}");

        // The peer is behind from 512 messages on. The sender then gets no more credit, but has some left for at least 32.
        await reader.ReadUntilAsync("n530");
        pause.SetResult();
        await resumed;

        await reader.ReadUntilAsync("n699");
        Assert.Equal(0, relay.Counters.ForwardFailures);
    }

    [Fact]
    public async Task A_client_that_was_held_up_should_not_be_overtaken_by_one_that_sends_later()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        using var reader = await relay.ConnectAsync();
        using var sender = await relay.ConnectAsync();
        var pause = new TaskCompletionSource();
        var resumed = relay.Peer.Sender.HoldBroadcastsAsync(pause.Task);
        for (var i = 1; i <= 512; i++)
            await sender.SendAsync($"{{\"type\":\"n{i}\"}}");

        await reader.ReadUntilAsync("n512");
        var earlier = await SendFromNewConnectionAsync(relay.Relay);
        Assert.Equal(1, await RunInActorAsync(relay.Relay, () => earlier.Credit.Frames));

        // The peer catches up while the actor stands still. So the later message is in the mailbox before that news.
        var caughtUp = new TaskCompletionSource();
        var stoodStill = RunInActorAsync(relay.Relay, () => caughtUp.Task.Wait(Poll.Timeout));
        var later = await SendFromNewConnectionAsync(relay.Relay);
        var heldUp = RunInActorAsync(relay.Relay, () => (earlier.Credit.Frames, later.Credit.Frames));
        pause.SetResult();
        await resumed;

        // A plain broadcast would return as soon as there is capacity, before the peer has answered the earlier ones.
        await relay.Peer.BroadcastAcknowledgedAsync("behind the others", new byte[1], TimeSpan.FromSeconds(30));
        caughtUp.SetResult();

        Assert.True(await stoodStill);
        Assert.Equal((0, 0), await heldUp);
    }

    /// <summary>Uses credit for one message and hands it to the relay, as a client's reader does.</summary>
    private static async Task<ClientConnection> SendFromNewConnectionAsync(ClientRelay relay)
    {
        var connection = new ClientConnection(relay.Shared, Stream.Null, abort: () => { });
        await connection.Credit.AcquireAsync(1);
        relay.Actor.Tell(new RelayMessages.Received(connection, 1, MessageFormat.Json, null, "unreadable"), ActorRefs.NoSender);
        return connection;
    }

    /// <summary>
    /// Runs a function in the relay's actor, after the messages that wait now. The actor calls it to abort a lost connection.
    /// </summary>
    private static Task<T> RunInActorAsync<T>(ClientRelay relay, Func<T> function)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var lost = new ClientConnection(relay.Shared, Stream.Null, abort: () => result.SetResult(function()));
        relay.Actor.Tell(new RelayMessages.Disconnected(lost, ReadEnd.Lost, default), ActorRefs.NoSender);
        return result.Task.WaitAsync(Poll.Timeout);
    }
}
