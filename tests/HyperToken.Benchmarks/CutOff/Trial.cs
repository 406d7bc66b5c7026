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
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);

    /// <summary>
    /// A message counts as lost if it is still missing this long after the last publication. HyperToken compares all retained messages
    /// every 15 seconds.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Wires _wires = new();
    private readonly ConcurrentDictionary<int, Message> _messages = new();
    private readonly int _cutNode = options.Nodes - 1;

    /// <summary>Starts all nodes, and completes when each receives messages from every other.</summary>
    public async Task StartAsync()
    {
        for (var node = 0; node < options.Nodes; node++)
        {
            if (node == _cutNode)
            {
                await GreetAsync(nodes: _cutNode);
                _wires.CutNodeComes();
            }

            var listener = node;
            await network.AddNodeAsync(_wires.Add(), bytes => _messages[Message.NumberOf(bytes)].Hear(listener));
        }

        await GreetAsync(options.Nodes);
    }

    /// <summary>Publishes from all nodes before, during and after the partition, and then waits for late messages.</summary>
    public async Task<TrialResult> CutAsync()
    {
        var before = await TalkAsync(SecondsBefore);
        var endCut = _wires.Cut();
        var during = await TalkAsync(options.Seconds);
        var cutEnded = Stopwatch.GetTimestamp();
        endCut(keepsConnections);
        List<Message> all = [.. before, .. during, .. await TalkAsync(SecondsAfter)];
        await HearAsync(all, options.Nodes, Patience);

        var others = Enumerable.Range(0, _cutNode).ToList();
        var saidByOthers = all.Where(message => message.Speaker != _cutNode).ToList();
        return new TrialResult(
            Heard.Of(saidByOthers, [_cutNode], cutEnded),
            Heard.Of(all.Except(saidByOthers), others, cutEnded),
            Heard.Of(saidByOthers, others, cutEnded));
    }

    /// <summary>Publishes from one node as fast as possible.</summary>
    /// <returns>Messages per second until all nodes have received them all, or 0 if some were lost.</returns>
    public async Task<double> BurstAsync()
    {
        var began = Stopwatch.GetTimestamp();
        var said = new List<Message>();
        while (said.Count < BurstMessages)
            said.AddRange(await SayAsync(Enumerable.Repeat(0, BurstAtOnce)));

        return await HearAsync(said, options.Nodes, Patience) ? BurstMessages / Stopwatch.GetElapsedTime(began).TotalSeconds : 0;
    }

    public async ValueTask DisposeAsync()
    {
        await network.DisposeAsync();
        await _wires.DisposeAsync();
    }

    /// <summary>Publishes from the first nodes until all of them receive each other's messages.</summary>
    private async Task GreetAsync(int nodes)
    {
        var began = Stopwatch.GetTimestamp();
        while (!await HearAsync(await SayAsync(Enumerable.Range(0, nodes)), nodes, TimeSpan.FromSeconds(1)))
        {
            if (Stopwatch.GetElapsedTime(began) > StartLimit)
                throw new TimeoutException($"{nodes} nodes did not find each other within {StartLimit.TotalMinutes} minutes.");
        }
    }

    /// <summary>Publishes from all nodes in turn, at a constant rate.</summary>
    private async Task<List<Message>> TalkAsync(int seconds)
    {
        var said = new List<Message>();
        var began = Stopwatch.GetTimestamp();
        while (said.Count < seconds * options.Rate)
        {
            // Pace by the clock, so that a busy machine does not prolong the partition.
            var early = TimeSpan.FromSeconds((said.Count + 1.0) / options.Rate) - Stopwatch.GetElapsedTime(began);
            if (early > TimeSpan.Zero)
                await Task.Delay(early);

            var message = NewMessage(speaker: said.Count % options.Nodes);
            said.Add(message);

            // Do not await: a node that cannot send must not block the other nodes. A message that it rejects counts as missing.
            _ = network.SayAsync(message.Speaker, message.ToBytes());
        }

        return said;
    }

    private async Task<List<Message>> SayAsync(IEnumerable<int> speakers)
    {
        var messages = speakers.Select(NewMessage).ToList();
        await Task.WhenAll(messages.Select(message => network.SayAsync(message.Speaker, message.ToBytes())));
        return messages;
    }

    private Message NewMessage(int speaker)
    {
        var number = _messages.Count;
        return _messages[number] = new Message(number, speaker, options.Nodes);
    }

    private static async Task<bool> HearAsync(List<Message> messages, int nodes, TimeSpan limit)
    {
        var began = Stopwatch.GetTimestamp();
        while (!messages.TrueForAll(message => message.IsHeardBy(nodes)))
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
internal sealed record TrialResult(Heard AtCutNode, Heard FromCutNode, Heard AmongOthers)
{
    /// <summary>The throughput from one node to all others, in messages per second.</summary>
    public double BurstPerSecond { get; init; }
}
