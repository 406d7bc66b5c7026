using System.Runtime;

namespace HyperToken.Benchmarks;

/// <summary>The resources that one or more processes have used since their start.</summary>
/// <param name="CpuTime">The time of all threads.</param>
/// <param name="Allocated">The bytes allocated on the managed heap.</param>
/// <param name="JitTime">The time in the JIT compiler, including its waits for a core.</param>
internal sealed record ResourceUsage(TimeSpan CpuTime, long Allocated = 0, TimeSpan JitTime = default)
{
    public static ResourceUsage OfThisProcess() =>
        new(Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes(precise: true), JitInfo.GetCompilationTime());

    public static ResourceUsage SumOf(IEnumerable<ResourceUsage> processes) =>
        processes.Aggregate((sum, next) => new(sum.CpuTime + next.CpuTime, sum.Allocated + next.Allocated, sum.JitTime + next.JitTime));
}
