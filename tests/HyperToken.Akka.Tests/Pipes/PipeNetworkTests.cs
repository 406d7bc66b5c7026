using System.Collections.Concurrent;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken.Tests.Pipes;

/// <summary>Whole peers whose frames go through byte pipes.</summary>
public sealed class PipeNetworkTests : PipeTestKit
{
    [Fact]
    public async Task A_broadcast_should_reach_every_peer_once()
    {
        var peers = await StartNetworkAsync(40);
        var received = new ConcurrentQueue<(PeerId Receiver, MessageId Message)>();
        foreach (var peer in peers)
        {
            await peer.SubscribeAsync(peerEvent =>
            {
                if (peerEvent is MessageReceived message)
                    received.Enqueue((peer.Id, message.Id));
            });
        }

        for (var i = 0; i < 20; i++)
            await peers[i].BroadcastAsync("line", BitConverter.GetBytes(i));

        await AwaitAssertAsync(() => Assert.Equal(20 * 39, received.Count), WaitTimeout);
        Assert.Equal(received.Count, received.Distinct().Count());
    }

    [Fact]
    public async Task Large_broadcasts_of_several_peers_at_once_should_reach_everybody_whole_and_once()
    {
        const int large = 500_000;
        var peers = await StartNetworkAsync(20);
        var received = new ConcurrentQueue<(PeerId Receiver, string Type)>();
        foreach (var peer in peers)
        {
            await peer.SubscribeAsync(peerEvent =>
            {
                if (peerEvent is MessageReceived { Body: var body }
                    && body.Payload.Length == large
                    && !body.Payload.Span.ContainsAnyExcept(byte.Parse(body.Type, null)))
                    received.Enqueue((peer.Id, body.Type));
            });
        }

        await Task.WhenAll(Enumerable.Range(1, 10).Select(number =>
            peers[number].BroadcastAsync($"{number}", Enumerable.Repeat((byte)number, large).ToArray())));

        await AwaitAssertAsync(() => Assert.Equal(10 * 19, received.Count), WaitTimeout);
        Assert.Equal(received.Count, received.Distinct().Count());
        Assert.Equal(0, (await Task.WhenAll(peers.Select(peer => peer.InspectAsync()))).Sum(report => report.Traffic.Dropped));
    }

    [Fact]
    public async Task A_message_far_longer_than_the_pipe_should_arrive_whole()
    {
        var peers = await StartNetworkAsync(2);
        var received = new TaskCompletionSource<byte[]>();
        await peers[1].SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                received.TrySetResult(message.Body.Payload.ToArray());
        });
        var payload = new byte[1 << 20];
        new Random(1).NextBytes(payload);
        Assert.Equal(SendOutcome.Delivered, await peers[0].SendAsync(peers[1].Id, "large", payload));
        Assert.Equal(payload, await received.Task.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task Every_link_should_have_an_actor_named_after_the_other_side()
    {
        var peers = await StartNetworkAsync(2);
        var link = Watch(await LinkActorAsync(peers[0], peers[1].Id));
        await peers[1].KillAsync();
        await ExpectTerminatedAsync(link, WaitTimeout);
        await AwaitAssertAsync(async () => Assert.Empty((await peers[0].InspectAsync()).Links), WaitTimeout);
    }
}
