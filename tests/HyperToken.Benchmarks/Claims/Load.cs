using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.Benchmarks.Claims;

/// <summary>The calls that an author has made in some time.</summary>
/// <param name="Calls">All calls.</param>
/// <param name="Incomplete">Those after which some keeper did not have the claim, or that got an outdated record.</param>
/// <param name="Seconds">The time until the last has ended.</param>
/// <param name="MedianMs">The median time of a call.</param>
internal sealed record Load(int Calls, int Incomplete, double Seconds, double MedianMs)
{
    /// <summary>As many calls as a peer runs at once.</summary>
    public const int Callers = 64;

    public double Rate => Calls / Seconds;

    /// <summary>Keeps some calls running for a time. A call gets the number of its caller, and returns whether it is complete.</summary>
    public static async Task<Load> RepeatAsync(Func<int, Task<bool>> call, int milliseconds, int callers)
    {
        var clock = Stopwatch.StartNew();
        var delays = new ConcurrentQueue<double>();
        var incomplete = 0;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            while (clock.ElapsedMilliseconds < milliseconds)
            {
                var begun = clock.Elapsed;
                if (!await call(caller))
                    Interlocked.Increment(ref incomplete);

                delays.Enqueue((clock.Elapsed - begun).TotalMilliseconds);
            }
        })));
        return new Load(delays.Count, incomplete, clock.Elapsed.TotalSeconds, Ratio.MedianOf(delays));
    }

    /// <summary>Lets an author make or find claims, and returns its calls a second.</summary>
    /// <param name="author">The process of a <see cref="ClaimAuthor"/>, or of its rival.</param>
    /// <param name="verb"><c>claim</c> or <c>find</c>.</param>
    /// <param name="seconds">How long it begins new calls.</param>
    /// <param name="keepers">The number of keepers that every call has to reach.</param>
    public static async Task<double> MeasureAsync(ChildProcess author, string verb, int seconds, int keepers) =>
        (await RunAsync(author, verb, seconds, Callers, keepers, bytes: 0)).Rate;

    /// <summary>Lets an author make calls of any kind. The verbs <c>put</c> and <c>get</c> use records of so many bytes.</summary>
    public static async Task<Load> RunAsync(ChildProcess author, string verb, int seconds, int callers, int keepers, int bytes)
    {
        var load = await author.AskAsync<Load>($"{verb} {seconds * 1000} {callers} {keepers} {bytes}");
        return load.Incomplete == 0
            ? load
            : throw new InvalidOperationException($"{load.Incomplete} of {load.Calls} calls of '{verb}' were incomplete.");
    }
}
