using System.Diagnostics;

namespace HyperToken.Benchmarks.Groups;

/// <summary>Controls the processes of one system: a publisher and the members of a group.</summary>
internal sealed class GroupFleet(MemberKind kind, int port, int calls) : IDisposable
{
    public const int Members = 4;

    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(2);

    private readonly ChildProcess _publisher = new(GroupNode.Verb, $"{kind}", $"{port}", "publisher");
    private readonly List<ChildProcess> _members = [];
    private int _published;
    private int _collected;

    public async Task StartAsync()
    {
        // The publisher is the seed node, or creates the stream.
        await _publisher.DoAsync("ready");
        _members.AddRange(Enumerable.Range(0, Members).Select(_ => new ChildProcess(GroupNode.Verb, $"{kind}", $"{port}", "member")));
        await AskMembersAsync<object?>("ready");
    }

    /// <summary>The members work while the jobs are published. The round begins with the first call of the publisher.</summary>
    public async Task<Round> MeasureLiveAsync(int count) => await CollectAsync(began: await PublishAsync(count, millis: 0));

    /// <summary>The members wait until all jobs are published. The round begins when they are released.</summary>
    public async Task<Round> MeasureBacklogAsync(params (int Count, int Millis)[] batches)
    {
        await AskMembersAsync<object?>("hold");
        foreach (var (count, millis) in batches)
            await PublishAsync(count, millis);

        // HyperToken's publisher returns before the other nodes have the last jobs.
        await Task.Delay(TimeSpan.FromSeconds(1));
        var began = Stopwatch.GetTimestamp();
        await AskMembersAsync<object?>("release");
        return await CollectAsync(began);
    }

    /// <summary>Kills all processes at once. Otherwise the last ones would log the loss of the first.</summary>
    public void Dispose() =>
        Task.WaitAll(_members.Append(_publisher).Select(child => Task.Factory.StartNew(child.Dispose, TaskCreationOptions.LongRunning)));

    private Task<long> PublishAsync(int count, int millis)
    {
        var first = _published;
        _published += count;
        return _publisher.AskAsync<long>($"publish {first} {count} {millis} {calls}");
    }

    /// <summary>Waits for all jobs, and checks that each ran once. Numbers are not reused, so a late copy fails the next round.</summary>
    private async Task<Round> CollectAsync(long began)
    {
        var (expected, done, progressAt) = (_published - _collected, 0, Stopwatch.GetTimestamp());
        while (done < expected && Stopwatch.GetElapsedTime(progressAt) < StallTimeout)
        {
            await Task.Delay(200);
            if ((await AskMembersAsync<int>("count")).Sum() is var now && now > done)
                (done, progressAt) = (now, Stopwatch.GetTimestamp());
        }

        var round = new Round(began, await AskMembersAsync<Handled[]>("take"));
        var numbers = round.All.Select(job => job.Number).ToArray();
        var missing = Enumerable.Range(_collected, expected).Except(numbers).Count();
        var repeated = numbers.Length + missing - expected;
        if (missing > 0 || repeated > 0)
            throw new InvalidOperationException($"{kind}: of {expected} jobs, {missing} are missing and {repeated} were repeated.");

        _collected = _published;
        return round;
    }

    private Task<T[]> AskMembersAsync<T>(string command) => Task.WhenAll(_members.Select(member => member.AskAsync<T>(command)));
}

/// <summary>The jobs that each member has handled in one measurement.</summary>
internal sealed record Round(long Began, Handled[][] ByMember)
{
    public IEnumerable<Handled> All => ByMember.SelectMany(jobs => jobs);

    public double PerSecond => All.Count() / Stopwatch.GetElapsedTime(Began, All.Max(job => job.Ended)).TotalSeconds;

    /// <summary>The share of the time up to <paramref name="until"/> that each member has spent inside its handler.</summary>
    public IEnumerable<double> BusyShares(long until) =>
        ByMember.Select(jobs => jobs.Sum(job => Math.Max(0, Math.Min(job.Ended, until) - job.Began)) / (double)(until - Began));
}
