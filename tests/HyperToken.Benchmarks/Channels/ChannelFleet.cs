using System.Diagnostics;
using HyperToken.Benchmarks.Orders;

namespace HyperToken.Benchmarks.Channels;

/// <summary>The peers of one system, with their topics. Both systems get the same members and the same moves.</summary>
internal sealed class ChannelFleet : IDisposable
{
    public const int Peers = 50, Topics = 20, MembersPerTopic = 10, MoveBytes = 256;

    /// <summary>A process for each peer would leave a small machine compiling for minutes.</summary>
    public static readonly int ProcessCount = Math.Min(Peers, 5 * Environment.ProcessorCount);

    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(30);

    private readonly Random _random = new(1);
    private readonly ChildProcess[] _processes;
    private readonly int[][] _members;

    public ChannelFleet(Func<ChildProcess> start)
    {
        _processes = [.. Enumerable.Range(0, ProcessCount).Select(_ => start())];

        // Each peer is in the same number of topics.
        _members = [.. Enumerable.Range(0, Topics * MembersPerTopic / Peers).SelectMany(_ => ShuffledPeers().Chunk(MembersPerTopic))];
    }

    /// <param name="dialsMembers">
    /// Whether each peer is told the addresses of all that share a topic with it, because gossipsub does not look for them. Otherwise it
    /// is told only the first peer's.
    /// </param>
    public async Task StartAsync(bool dialsMembers)
    {
        List<string> addresses = [];
        for (var peer = 0; peer < Peers; peer++)
        {
            var known = addresses.Where((_, other) => dialsMembers ? ShareTopic(peer, other) : other == 0);
            addresses.Add(await ProcessOf(peer).AskAsync<string>(string.Join(' ', ["start", $"{peer}", .. known])));
        }

        foreach (var (topic, members) in _members.Index())
        {
            foreach (var member in members)
                await ProcessOf(member).DoAsync($"join {member} {topic}");
        }
    }

    /// <summary>Plays one move a second in each topic. The bytes are all that cross loopback until the last move has arrived.</summary>
    /// <exception cref="InvalidOperationException">A move is missing or has come twice.</exception>
    public async Task<ChannelRound> PlayAsync(int seconds)
    {
        var moves = Enumerable.Range(0, seconds * Topics)
            .Select(number => (AtMs: (number + 1) * 1000 / Topics, Topic: number % Topics))
            .Select(move => (move.AtMs, move.Topic, Peer: _members[move.Topic][_random.Next(MembersPerTopic)]))
            .ToLookup(move => ProcessOf(move.Peer), move => $"{move.AtMs}:{move.Peer}:{move.Topic}");
        await TakeFramesAsync();
        var before = MachineCounters.Read();
        var cpuBefore = CpuMicros();
        await Task.WhenAll(moves.Select(own => own.Key.DoAsync($"play {MoveBytes} {string.Join(' ', own)}")));
        var delays = await CollectAsync(seconds * Topics * (MembersPerTopic - 1));
        var costs = MachineCounters.Read().PerOrderSince(before, delays.Length);
        return new ChannelRound(delays, costs, (CpuMicros() - cpuBefore) / delays.Length, await TakeFramesAsync());
    }

    public void Dispose() => Array.ForEach(_processes, process => process.Dispose());

    /// <summary>Returns the delays in ascending order.</summary>
    private async Task<double[]> CollectAsync(int expected)
    {
        List<Delivery> all = [];
        var clock = Stopwatch.StartNew();
        while (all.Count < expected && clock.Elapsed < DeliveryTimeout)
        {
            await Task.Delay(50);
            foreach (var taken in await Task.WhenAll(_processes.Select(process => process.AskAsync<Delivery[]>("take"))))
                all.AddRange(taken);
        }

        var distinct = all.DistinctBy(delivery => delivery.Key).Count();
        return distinct == expected && all.Count == expected
            ? [.. all.Select(delivery => delivery.Ms).Order()]
            : throw new InvalidOperationException($"{distinct} of {expected} deliveries have come, and {all.Count - distinct} twice.");
    }

    private async Task<KeyValuePair<string, FrameCost>[]> TakeFramesAsync()
    {
        var tallies = await Task.WhenAll(_processes.Select(process => process.AskAsync<Dictionary<string, FrameCost>>("frames")));
        return [.. tallies.SelectMany(tally => tally)];
    }

    private double CpuMicros() => _processes.Sum(process => process.CpuTime.TotalMicroseconds);

    private ChildProcess ProcessOf(int peer) => _processes[peer % _processes.Length];

    private bool ShareTopic(int peer, int other) => Array.Exists(_members, members => members.Contains(peer) && members.Contains(other));

    private int[] ShuffledPeers()
    {
        int[] peers = [.. Enumerable.Range(0, Peers)];
        _random.Shuffle(peers);
        return peers;
    }
}

/// <param name="DelaysMs">The delay of each delivery, in ascending order.</param>
/// <param name="Costs">The costs of one delivery.</param>
/// <param name="CpuMicros">Its CPU time.</param>
/// <param name="Frames">All frames by kind, for each process. Empty for the rival.</param>
internal sealed record ChannelRound(double[] DelaysMs, MachineCounters Costs, double CpuMicros, KeyValuePair<string, FrameCost>[] Frames)
{
    public double Percentile(int percent) => DelaysMs[DelaysMs.Length * percent / 100];
}
