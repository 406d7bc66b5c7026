using System.Net.WebSockets;
using System.Text;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>Clients that do not read, do not respond, or do not finish their requests.</summary>
public sealed class SlowClientTests
{
    private static readonly string Long = new('x', 20_000);

    [Fact]
    public async Task A_stuck_reader_should_lose_broadcasts_while_the_others_get_all_of_them()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { QueueBytes = 100_000 });
        using var stuck = await relay.ConnectAsync();
        using var sender = await relay.ConnectAsync();
        using var reader = await relay.ConnectAsync();
        var sent = 0;
        while (relay.Counters.Dropped == 0)
        {
            await sender.SendAsync($"{{\"type\":\"n{++sent}.\",\"payload\":\"{Long}\"}}");
            await reader.ReadUntilAsync($"\"n{sent}.\"");
        }

        // The messages that were not dropped arrive in order, including the last one.
        var last = 0;
        while (last < sent)
        {
            var number = int.Parse((await stuck.ReadUntilAsync("\"n")).Split("\"n")[1].Split('.')[0], null);
            Assert.True(number > last, $"{number} after {last}");
            last = number;
        }

        Assert.Equal(3, relay.Relay.Clients);
    }

    [Fact]
    public async Task Clients_that_all_send_much_at_once_should_wait_and_lose_nothing()
    {
        // All clients read, but on a busy machine one may take more than a second for it.
        await using var relay = await TestRelay.StartAsync(new ClientSettings { QueueBytes = 1 << 20, BackPressureTimeout = Poll.Timeout });
        var clients = new List<ClientWebSocket>();
        for (var i = 0; i < 8; i++)
        {
            clients.Add(new ClientWebSocket());
            await clients[i].ConnectAsync(new Uri($"ws://{relay.Endpoint}"), default);

            // A client receives messages only after its welcome.
            await clients[i].ReceiveAsync(new byte[4096], default).WaitAsync(Poll.Timeout);
        }

        var message = Encoding.UTF8.GetBytes($"{{\"type\":\"much\",\"payload\":\"{new string('x', 2_000_000)}\"}}");
        var reading = clients.Select(client => CountAsync(client, messages: clients.Count - 1)).ToArray();
        await Task.WhenAll(clients.Select(client => client.SendAsync(message, WebSocketMessageType.Text, endOfMessage: true, default)));

        var all = Task.WhenAll(reading);
        await Poll.UntilAsync(() => all.IsCompleted || relay.Counters.Dropped > 0, "everything arrives");
        Assert.Equal(0, relay.Counters.Dropped);
        await all;
        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Messages_of_clients_should_wait_for_a_busy_network_and_not_get_lost()
    {
        // The network is busy with a single message, and the application's own could not wait at all.
        await using var other = await TestRelay.StartAsync();
        await using var relay = await TestRelay.StartAsync(
            new ClientSettings { MessageLimit = null },
            seed: other,
            config: "hypertoken.publish { max-waiting = 0, max-unacknowledged = 1 }");
        using var reader = await other.ConnectAsync();
        using var sender = await relay.ConnectAsync();
        for (var i = 0; i < 100; i++)
            await sender.SendAsync($"{{\"type\":\"n{i}\"}}");

        for (var i = 0; i < 100; i++)
            await reader.ReadUntilAsync($"n{i}");

        Assert.Equal(0, relay.Counters.ForwardFailures);
    }

    [Fact]
    public async Task A_stuck_reader_should_be_closed_with_1013_when_messages_for_it_alone_have_no_room()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { QueueBytes = 100_000 });
        using var stuck = await relay.ConnectAsync();
        using var sender = await relay.ConnectAsync();
        var left = sender.ReadUntilAsync("peer:left");
        while (!left.IsCompleted)
            await sender.SendAsync($"{{\"type\":\"p2p\",\"targetPeerId\":\"{stuck.Id}\",\"payload\":\"{Long}\"}}");

        // Freeze only now: until here the relay needs its clock to stop waiting for the stuck client.
        using var frozen = new FrozenClock(relay.Relay);
        Assert.Equal((1013, "Too slow"), await stuck.ReadCloseAsync());
        Assert.Equal(1, relay.Counters.ClosedCount(CloseReason.TooSlow));
    }

    [Fact]
    public async Task A_reader_that_stays_stuck_should_be_disconnected()
    {
        await using var relay = await TestRelay.StartAsync(
            new ClientSettings { MessageLimit = null, StallLimit = TimeSpan.FromMilliseconds(100) });
        using var stuck = await relay.ConnectAsync();
        using var sender = await relay.ConnectAsync();
        for (var sent = 0; sent < 1000 && relay.Relay.Clients == 2; sent++)
            await sender.SendAsync($"{{\"type\":\"n\",\"payload\":\"{Long}\"}}");

        await Poll.UntilAsync(() => relay.Relay.Clients < 2, "the stuck reader is let go");
        await Poll.UntilAsync(() => relay.Counters.ClosedCount(CloseReason.TooSlow) == 1, "the reason is counted");
    }

    [Fact]
    public async Task A_client_that_answers_no_ping_should_be_disconnected()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { KeepAlive = TimeSpan.FromSeconds(1) });
        using var dead = await relay.ConnectAsync();
        await Poll.UntilAsync(() => relay.Counters.ClosedCount(CloseReason.Silent) == 1, "the reason is counted");
    }

    [Fact]
    public async Task A_burst_that_is_longer_than_the_queue_should_reach_a_client_that_reads()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { QueueBytes = 1000 });
        var clients = new List<RawClient>();
        for (var i = 0; i < 50; i++)
            clients.Add(await relay.ConnectAsync());

        // The last client is notified of 49 others at once.
        for (var i = 0; i < 49; i++)
            Assert.Contains("peer:joined", await clients[^1].ReadTextAsync());

        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Clients_that_vanish_while_they_are_sent_to_should_disturb_nobody()
    {
        // The sender reads nothing, so it would answer no ping either.
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        using var sender = await relay.ConnectAsync();
        using var reader = await relay.ConnectAsync();
        for (var i = 0; i < 100; i++)
        {
            using (await relay.ConnectAsync())
            {
                for (var j = 0; j < 5; j++)
                    await sender.SendAsync($"{{\"type\":\"n{i}\",\"payload\":\"{Long}\"}}");
            }

            for (var j = 0; j < 5; j++)
                await reader.ReadUntilAsync($"\"n{i}\"");
        }

        await Poll.UntilAsync(() => relay.Relay.Clients == 2, "the others are gone");
        await Poll.UntilAsync(() => relay.Counters.ClosedCount(CloseReason.Lost) == 100, "the reason is counted");
        Assert.Equal(102, relay.Counters.Connected);
    }

    [Fact]
    public async Task An_unfinished_request_should_time_out_with_408()
    {
        await using var relay = await TestRelay.StartAsync();
        using var slow = await RawClient.OpenAsync(relay.Endpoint);
        var stream = slow.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\nHost: relay\r\n"));
        var answer = await new StreamReader(stream).ReadToEndAsync().WaitAsync(Poll.Timeout);
        Assert.StartsWith("HTTP/1.1 408", answer);
    }

    private static async Task CountAsync(ClientWebSocket client, int messages)
    {
        var buffer = new byte[64 << 10];
        for (var length = 0; messages > 0;)
        {
            var received = await client.ReceiveAsync(buffer, default);
            length += received.Count;
            if (!received.EndOfMessage)
                continue;

            messages -= length > 2_000_000 ? 1 : 0;
            length = 0;
        }
    }
}
