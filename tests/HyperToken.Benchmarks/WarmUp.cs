using System.Diagnostics;

namespace HyperToken.Benchmarks;

/// <summary>Keeps a system busy until its code is compiled, so that the rounds measure the system and not the JIT compiler.</summary>
/// <param name="CpuTime">The time of all its processes, from their start to the end of the warm-up.</param>
/// <param name="IsComplete">Whether the compiler was quiet at the end.</param>
internal sealed record WarmUp(TimeSpan CpuTime, bool IsComplete)
{
    public const string IncompleteNotice = "the JIT compiler was still busy after the warm-up.";

    /// <summary>
    /// The compiler never stops, because code that runs once a second is optimized after minutes. On busy cores, about
    /// half of this share is its wait for one.
    /// </summary>
    private const double QuietShare = 0.1;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan MaxTime = TimeSpan.FromMinutes(5);

    /// <param name="fixedTime">How long to warm up, whatever the compiler does; null to wait for it.</param>
    /// <param name="readUsage">Returns the sum over the system's processes.</param>
    /// <param name="runLoads">Runs each load that will be measured, within the given time.</param>
    public static async Task<WarmUp> RunAsync(TimeSpan? fixedTime, Func<Task<ResourceUsage>> readUsage, Func<TimeSpan, Task> runLoads)
    {
        var clock = Stopwatch.StartNew();
        var usage = await readUsage();
        var quietSteps = 0;

        // The runtime postpones optimizing while new methods appear, so one quiet step may be only a pause.
        while (clock.Elapsed < (fixedTime ?? MaxTime) && (fixedTime is not null || quietSteps < 2))
        {
            var before = usage;
            await runLoads(Step);
            usage = await readUsage();
            quietSteps = usage.JitTime - before.JitTime < QuietShare * (usage.CpuTime - before.CpuTime) ? quietSteps + 1 : 0;
        }

        return new WarmUp(usage.CpuTime, IsComplete: quietSteps > 0);
    }
}
