using System.Diagnostics;
using HyperToken.MultiNode.Faults;
using HyperToken.MultiNode.Service;
using Xunit.Sdk;

namespace HyperToken.MultiNode.Specs;

/// <summary>
/// A random seed draws a service and overlapping faults: orderly stops, kills, pauses, lost files, wrong clocks and new addresses. The
/// checker of the simulator judges what the named, plain and group subscribers have got. <see cref="DurableFaultRun"/> is the variant
/// for a durable topic.
/// </summary>
internal sealed class RandomFaultsSpec(string logs, TextWriter output) : ServiceSpec(logs, output, nodes: 0)
{
    private const string SeedsVariable = "HYPERTOKEN_FAULT_SEEDS";
    private const string DefaultSeed = "6";

    private static readonly bool IsDurable = Environment.GetEnvironmentVariable("HYPERTOKEN_FAULT_TOPIC") == "durable";

    private readonly string _logs = logs;

    protected override async Task OperateAsync()
    {
        var failures = new List<string>();
        foreach (var seed in Seeds())
        {
            var folder = Path.Combine(_logs, $"{seed}");
            if (Directory.Exists(folder))
                Directory.Delete(folder, recursive: true);

            folder = Directory.CreateDirectory(folder).FullName;
            IFaultRun run = IsDurable ? new DurableFaultRun(seed, folder) : new FaultRun(new FaultPlan(seed, folder), folder);
            if (await FindingsAsync(seed, run) is not { Length: > 0 } findings)
                continue;

            failures.Add($"{SeedsVariable}={seed}: {run.Plan}{string.Concat(findings.Select(finding => $"\n  {finding}"))}");
            Print(failures[^1]);
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    private static ulong[] Seeds() =>
        [.. (Environment.GetEnvironmentVariable(SeedsVariable) ?? DefaultSeed).Split(',').SelectMany(SeedsOf)];

    private static IEnumerable<ulong> SeedsOf(string range) =>
        range.Split('-') is { Length: <= 2 } ends
        && ushort.TryParse(ends[0], out var from) && ushort.TryParse(ends[^1], out var to) && from <= to
            ? Enumerable.Range(from, to - from + 1).Select(seed => (ulong)seed)
            : throw FailException.ForFailure($"{SeedsVariable} must list numbers up to {ushort.MaxValue} or ranges, such as 1-10,14.");

    private async Task<string[]> FindingsAsync(ulong seed, IFaultRun run)
    {
        var clock = Stopwatch.StartNew();
        try
        {
            var (figures, findings) = await run.RunAsync();
            Print($"seed {seed} {(findings.Length == 0 ? "passed" : "FAILED")} in {clock.Elapsed.TotalSeconds:0} s. {figures}");
            return findings;
        }
        catch (XunitException failure)
        {
            return [failure.Message];
        }
    }
}
