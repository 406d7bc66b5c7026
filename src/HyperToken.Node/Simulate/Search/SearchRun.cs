using System.Diagnostics;
using HyperToken.Node.Simulate.Progress;
using HyperToken.Simulation.Search;

namespace HyperToken.Node.Simulate.Search;

/// <summary>One run of <c>simulate --search</c>: simulates a scenario for each random seed, and prints the violated invariants.</summary>
internal sealed class SearchRun(SearchSettings settings, FaultSearcher search, IRunProgress progress, TextWriter output, TextWriter error)
    : IProgress<FaultSearchProgress>
{
    private readonly Stopwatch _clock = new();
    private int _done;
    private int _findings;

    /// <summary>Searches all seeds, or until <paramref name="stop"/> is cancelled, and prints the findings.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public int Run(CancellationToken stop)
    {
        var findings = Search(stop);
        output.Write(
            settings.Json ? SearchJson.Format(_done, settings.FirstSeed, findings) : SearchText.Format(_done, SeedToDescribe, findings));
        output.Flush();
        if (_done < settings.SeedCount)
        {
            error.WriteLine($"hypertoken: stopped; {_done} of {settings.SeedCount} seeds were run.");
            return ExitCode.Interrupted;
        }

        return findings.Count == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    void IProgress<FaultSearchProgress>.Report(FaultSearchProgress value)
    {
        _done = value.Done;
        _findings += value.Latest.Count;
        progress.Report(new SearchProgress(value.Done, value.Count, _findings, _clock.Elapsed));
    }

    /// <summary>The seed whose scenario to print; null for several seeds, because their scenarios would hide the findings.</summary>
    private ulong? SeedToDescribe => settings.SeedCount == 1 ? settings.FirstSeed : null;

    private IReadOnlyList<FaultFinding> Search(CancellationToken stop)
    {
        _clock.Start();
        try
        {
            return search(new FaultSearchOptions { Parallelism = settings.Threads }, settings.SeedCount, settings.FirstSeed, this, stop);
        }
        finally
        {
            progress.End();
        }
    }
}
