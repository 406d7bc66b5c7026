using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Options.Files;

/// <summary>Collects the warnings about the input files of a run.</summary>
internal static class FileWarnings
{
    /// <summary>A run ends when its last broadcast has arrived, which rarely takes longer than this.</summary>
    private static readonly TimeSpan TypicalDeliveryTime = TimeSpan.FromSeconds(2);

    public static IEnumerable<string> Of(SimulationOptions options) =>
    [
        .. (options.Latency as MeasuredLatency)?.Warnings ?? [],
        .. options.ChurnTrace is { } trace ? trace.Warnings.Concat(IfNoAbsenceFallsIntoRun(trace, options)) : [],
    ];

    private static IEnumerable<string> IfNoAbsenceFallsIntoRun(ChurnTrace trace, SimulationOptions options)
    {
        if (trace.FirstLeave is not { } first)
            return [$"{trace.Path} lists no absence."];
        if (options.Claims > 0 && first < options.ClaimTime)
            return [];

        var times = new BroadcastTimes(options);
        var isTooLate = options.Broadcasts == 0 || first >= times.LatestEnd;
        if (!isTooLate && first <= times.EarliestEnd + TypicalDeliveryTime)
            return [];

        return
        [
            $"{trace.Path}: {(isTooLate ? "no" : "perhaps no")} absence falls into the run. "
                + FormattableString.Invariant($"The first begins at {first.TotalSeconds} s; ")
                + "count the seconds from the first broadcast, or let the broadcasts last longer.",
        ];
    }
}
