using System.Collections.Concurrent;
using System.Diagnostics;
using HyperToken.Benchmarks.CutOff;

namespace HyperToken.Benchmarks.Overload;

/// <summary>Nodes of one network that all publish at once.</summary>
/// <param name="network">A network that has not started yet. This object disposes it.</param>
/// <param name="nodes">The number of nodes.</param>
internal sealed class PublishingNodes(INetwork network, int nodes) : IAsyncDisposable
{
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2);
    private readonly ConcurrentDictionary<int, Message> _messages = [];
    private int _numbers;
    private long _received;

    public async Task StartAsync()
    {
        for (var node = 0; node < nodes; node++)
        {
            var self = node;
            await network.AddNodeAsync(NodePorts.Direct(), bytes => OnReceived(self, bytes));
        }

        // DistributedPubSub needs some seconds to gossip subscriptions, and loses the messages that are published meanwhile.
        var began = Stopwatch.GetTimestamp();
        while ((await PublishAsync("greeting", calls: 1, messages: 1, TimeSpan.FromSeconds(1))).Missing > 0)
        {
            if (Stopwatch.GetElapsedTime(began) > DeliveryTimeout)
                throw new TimeoutException("Some nodes do not hear each other.");
        }
    }

    /// <summary>Publishes the given number of messages from every node, with the given number of concurrent calls.</summary>
    public Task<OverloadResult> PublishAsync(string name, int calls, int messages) => PublishAsync(name, calls, messages, DeliveryTimeout);

    public ValueTask DisposeAsync() => network.DisposeAsync();

    private async Task<OverloadResult> PublishAsync(string name, int calls, int messages, TimeSpan timeout)
    {
        _messages.Clear();
        _received = 0;
        var expected = (long)messages * nodes * (nodes - 1);
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, nodes).Select(node => PublishFromAsync(node, calls, messages)));
        var published = Stopwatch.GetTimestamp();
        while (Volatile.Read(ref _received) < expected && Stopwatch.GetElapsedTime(published) < timeout)
            await Task.Delay(5);

        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        var deliveries = DeliverySummary.Of(_messages.Values, Enumerable.Range(0, nodes).ToList(), began);
        var slowest = _messages.Values.Max(message => Enumerable.Range(0, nodes).Max(node => message.DelayAt(node)));
        return new OverloadResult(
            name,
            (deliveries.Expected - deliveries.Missing) / seconds,
            deliveries.MedianMs ?? 0,
            slowest.TotalMilliseconds,
            deliveries.Missing,
            deliveries.Twice);
    }

    private Task PublishFromAsync(int node, int calls, int messages) =>
        Task.WhenAll(Enumerable.Range(0, calls).Select(call => Task.Run(async () =>
        {
            for (var sent = call; sent < messages; sent += calls)
            {
                var message = NewMessage(node);
                await network.PublishAsync(node, message.ToBytes());
            }
        })));

    private Message NewMessage(int publisher)
    {
        var number = Interlocked.Increment(ref _numbers);
        return _messages[number] = new Message(number, publisher, nodes);
    }

    private void OnReceived(int node, byte[] bytes)
    {
        // DistributedPubSub also delivers a message to its own publisher.
        if (!_messages.TryGetValue(Message.NumberOf(bytes), out var message) || message.Publisher == node)
            return;

        message.OnReceived(node);
        Interlocked.Increment(ref _received);
    }
}

/// <summary>The delivery statistics of one round.</summary>
/// <param name="Name">The network and its load.</param>
/// <param name="DeliveriesPerSecond">The throughput from the first call to the last delivery.</param>
/// <param name="MedianMs">The median latency, measured from the publish call.</param>
/// <param name="SlowestMs">The maximum latency.</param>
/// <param name="Missing">The number of missing deliveries.</param>
/// <param name="Twice">The number of duplicate deliveries.</param>
internal sealed record OverloadResult(string Name, double DeliveriesPerSecond, double MedianMs, double SlowestMs, int Missing, int Twice);
