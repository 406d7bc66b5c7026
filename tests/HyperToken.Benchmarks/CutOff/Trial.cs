using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>Runs one network whose last node is cut off while all nodes keep publishing.</summary>
/// <param name="network">Not started yet; disposed with the trial.</param>
/// <param name="options">The number of nodes, the length of the partition, and the message rate.</param>
/// <param name="keepsConnections">Whether the connections of the node survive the cut.</param>
internal sealed class Trial(INetwork network, CutOffOptions options, bool keepsConnections) : IAsyncDisposable
{
    private const int SecondsBefore = 5;

    /// <summary>Longer than the 5 seconds that Akka.Remote waits before it reconnects to a lost node.</summary>
    private const int SecondsAfter = 15;

    private const int BurstMessages = 2000;
    private const int BurstAtOnce = 200;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// A message counts as lost if it is still missing this long after the last publication. HyperToken compares all retained messages
    /// every 15 seconds.
    /// </summary>
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(30);

    private readonly TcpProxies _proxies = new();
    private readonly ConcurrentDictionary<int, Message> _messages = new();
    private readonly int _cutNode = options.Nodes - 1;

    /// <summary>Starts all nodes, and completes when each receives messages from every other.</summary>
    public async Task StartAsync()
    {
        for (var node = 0; node < options.Nodes; node++)
        {
            if (node == _cutNode)
            {
                await WaitUntilConnectedAsync(nodes: _cutNode);
                _proxies.MakeNewConnectionsCuttable();
            }

            var listener = node;
            await network.AddNodeAsync(_proxies.Add(), bytes => _messages[Message.NumberOf(bytes)].OnReceived(listener));
        }

        await WaitUntilConnectedAsync(options.Nodes);
    }

    /// <summary>Publishes from all nodes before, during and after the partition, and then waits for late messages.</summary>
    public async Task<TrialResult> CutAsync()
    {
        var before = await PublishAtRateAsync(SecondsBefore);
        var endCut = _proxies.Cut();
        var during = await PublishAtRateAsync(options.Seconds);
        var cutEnded = Stopwatch.GetTimestamp();
        endCut(keepsConnections);
        List<Message> all = [.. before, .. during, .. await PublishAtRateAsync(SecondsAfter)];
        await WaitForDeliveryAsync(all, options.Nodes, DeliveryTimeout);

        var others = Enumerable.Range(0, _cutNode).ToList();
        var publishedByOthers = all.Where(message => message.Publisher != _cutNode).ToList();
        return new TrialResult(
            DeliverySummary.Of(publishedByOthers, [_cutNode], cutEnded),
            DeliverySummary.Of(all.Except(publishedByOthers), others, cutEnded),
            DeliverySummary.Of(publishedByOthers, others, cutEnded));
    }

    /// <summary>Publishes from one node as fast as possible.</summary>
    /// <returns>Messages per second until all nodes have received them all, or 0 if some were lost.</returns>
    public async Task<double> BurstAsync()
    {
        var began = Stopwatch.GetTimestamp();
        var published = new List<Message>();
        while (published.Count < BurstMessages)
            published.AddRange(await PublishFromAsync(Enumerable.Repeat(0, BurstAtOnce)));

        return await WaitForDeliveryAsync(published, options.Nodes, DeliveryTimeout)
            ? BurstMessages / Stopwatch.GetElapsedTime(began).TotalSeconds
            : 0;
    }

    public async ValueTask DisposeAsync()
    {
        await network.DisposeAsync();
        await _proxies.DisposeAsync();
    }

    /// <summary>Publishes from the first nodes until all of them receive each other's messages.</summary>
    private async Task WaitUntilConnectedAsync(int nodes)
    {
        var began = Stopwatch.GetTimestamp();
        while (!await WaitForDeliveryAsync(await PublishFromAsync(Enumerable.Range(0, nodes)), nodes, TimeSpan.FromSeconds(1)))
        {
            if (Stopwatch.GetElapsedTime(began) > StartTimeout)
                throw new TimeoutException($"{nodes} nodes did not find each other within {StartTimeout.TotalMinutes} minutes.");
        }
    }

    /// <summary>Publishes from all nodes in turn, at a constant rate.</summary>
    private async Task<List<Message>> PublishAtRateAsync(int seconds)
    {
        var published = new List<Message>();
        var began = Stopwatch.GetTimestamp();
        while (published.Count < seconds * options.Rate)
        {
            // Pace by the clock, so that a busy machine does not prolong the partition.
            var early = TimeSpan.FromSeconds((published.Count + 1.0) / options.Rate) - Stopwatch.GetElapsedTime(began);
            if (early > TimeSpan.Zero)
                await Task.Delay(early);

            var message = NewMessage(publisher: published.Count % options.Nodes);
            published.Add(message);

            // Do not await: a node that cannot send must not block the other nodes. A message that it rejects counts as missing.
            _ = network.PublishAsync(message.Publisher, message.ToBytes());
        }

        return published;
    }

    private async Task<List<Message>> PublishFromAsync(IEnumerable<int> publishers)
    {
        var messages = publishers.Select(NewMessage).ToList();
        await Task.WhenAll(messages.Select(message => network.PublishAsync(message.Publisher, message.ToBytes())));
        return messages;
    }

    private Message NewMessage(int publisher)
    {
        var number = _messages.Count;
        return _messages[number] = new Message(number, publisher, options.Nodes);
    }

    private static async Task<bool> WaitForDeliveryAsync(List<Message> messages, int nodes, TimeSpan limit)
    {
        var began = Stopwatch.GetTimestamp();
        while (!messages.TrueForAll(message => message.IsReceivedBy(nodes)))
        {
            if (Stopwatch.GetElapsedTime(began) > limit)
                return false;

            await Task.Delay(5);
        }

        return true;
    }
}

/// <summary>The deliveries of one network in a trial.</summary>
/// <param name="AtCutNode">Deliveries from the other nodes to the cut-off node.</param>
/// <param name="FromCutNode">Deliveries from the cut-off node to the other nodes.</param>
/// <param name="AmongOthers">Deliveries among the other nodes.</param>
internal sealed record TrialResult(DeliverySummary AtCutNode, DeliverySummary FromCutNode, DeliverySummary AmongOthers)
{
    /// <summary>The throughput from one node to all others, in messages per second.</summary>
    public double BurstPerSecond { get; init; }
}
