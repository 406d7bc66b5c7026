using System.Net.WebSockets;
using System.Reflection;
using System.Text;
using HyperToken.Topics;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace HyperToken.SignalR.Tests;

[Trait("Category", "Slow")]
public sealed class LoadTests(ThreeNodes cluster) : ClusterTests(cluster)
{
    private static readonly string Megabyte = new('x', 1 << 20);

    [Fact]
    public async Task A_send_to_ten_thousand_groups_should_reach_them_all()
    {
        var visitor = await ConnectAsync(1);
        string[] groups = [.. Enumerable.Range(0, 10_000).Select(i => $"{i}")];
        await Task.WhenAll(groups.Select(group => Nodes[1].Groups.AddToGroupAsync(visitor.Id, group)));

        await Nodes[0].Clients.Groups(groups).SendAsync(Visitor.Say, new string('x', 1000)).WaitAsync(Poll.Timeout);

        Assert.Equal(groups.Length, (await visitor.TakeReceivedAsync(Nodes[0])).Count);
    }

    [Fact]
    public async Task Thousands_of_sends_at_once_should_all_arrive_in_order()
    {
        var visitor = await ConnectAsync(1);
        string[] texts = [.. Enumerable.Range(0, 4000).Select(i => $"{i}".PadRight(2000))];

        await Task.WhenAll(texts.Select(text => Nodes[0].Clients.All.SendAsync(Visitor.Say, text))).WaitAsync(Poll.Timeout);

        Assert.Equal(texts, await visitor.TakeReceivedAsync(Nodes[0]));
    }

    [Fact]
    public async Task A_stalled_client_of_the_sending_node_should_not_hold_up_a_loop()
    {
        var visitor = await ConnectAsync(1);
        await using var stalled = await PipeClient.ConnectAsync(Nodes[0]);

        for (var i = 0; i < 3; i++)
            await Nodes[0].Clients.All.SendAsync(Visitor.Say, Megabyte).WaitAsync(Poll.Timeout);

        Assert.Equal(3, (await visitor.TakeReceivedAsync(Nodes[0])).Count);
        var onlyToIt = Nodes[0].Clients.Client(stalled.Id).SendAsync(Visitor.Say, "waits");
        Assert.False(onlyToIt.IsCompleted);
        Assert.Contains("waits", await stalled.TakeReceivedAsync(Nodes[0].Manager));
    }

    [Fact]
    public async Task A_client_that_is_closed_for_its_backlog_should_be_told_that_it_may_reconnect()
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new UriBuilder(Nodes[2].Url) { Scheme = "ws", Query = "user=stalled" }.Uri, limit.Token);
        var handshake = Encoding.UTF8.GetBytes("""{"protocol":"json","version":1}""" + '\u001e');
        await socket.SendAsync(handshake, WebSocketMessageType.Text, endOfMessage: true, limit.Token);
        await Poll.UntilAsync(() => Nodes[0].SendsElsewhereAsync(Target.User("stalled")), "the client is connected");

        for (var sent = 0; sent < 2 * Client.MaxBacklogBytes; sent += Megabyte.Length)
            _ = Nodes[2].Clients.User("stalled").SendAsync(Visitor.Say, Megabyte);

        await Nodes[2].UntilWarnedAsync("is too slow");
        using var received = new StreamReader(WebSocketStream.Create(socket, WebSocketMessageType.Text));
        Assert.Contains("\"allowReconnect\":true", (await received.ReadToEndAsync(limit.Token))[^100..]);
    }

    [Fact]
    public async Task A_sender_should_wait_for_a_client_that_is_far_behind_until_it_catches_up_or_stalls()
    {
        await using var pipe = await PipeClient.ConnectAsync(Nodes[0]);
        var clock = new ManualClock();
        var client = new Client(pipe.Connection, clock, NullLogger.Instance);
        var message = new SerializedHubMessage(new InvocationMessage(Visitor.Say, [Megabyte]));
        Func<Task>[] endings = [() => pipe.TakeReceivedAsync(Nodes[0].Manager), () => Task.FromResult(++clock.Seconds)];
        foreach (var end in endings)
        {
            var waiting = Task.WhenAll(Enumerable.Range(0, 17).Select(_ => client.QueueAsync(message)));
            Assert.False(waiting.IsCompleted);

            await end();
            await waiting.WaitAsync(Poll.Timeout);
        }
    }

    [Fact]
    public async Task A_hub_should_refuse_whole_calls_while_too_much_waits()
    {
        var topics = DispatchProxy.Create<ITopics, BlockedTopics>();
        var backplane = new Backplane(Nodes[0].System, topics, typeof(OtherHub), maxWaitingBytes: Megabyte.Length);
        using var hub = new HubNode(backplane, [new JsonHubProtocol()], NullLogger.Instance);

        var first = SendAsync();
        await Assert.ThrowsAsync<PeerBusyException>(SendAsync);

        ((BlockedTopics)topics).Calls.SetResult(true);
        await first;
        await SendAsync();

        Task SendAsync() => hub.SendAsync([Target.All, Target.User("ann")], Visitor.Say, [Megabyte], [], default).WaitAsync(Poll.Timeout);
    }

    public class BlockedTopics : DispatchProxy
    {
        internal TaskCompletionSource<bool> Calls { get; } = new();

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => Calls.Task;
    }

    private sealed class ManualClock : TimeProvider
    {
        public int Seconds { get; set; } = 1;

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }
}
