using System.Globalization;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>
/// Compares publishing with DistributedPubSub and NATS, with each node in its own process, as in a real service. All rounds reuse the
/// processes, because a warm-up takes as long as a round.
/// </summary>
internal sealed class PublishRun(PublishOptions options, IReadOnlyList<Fleet> fleets, Report report)
{
    /// <returns>1 if a message was missing or duplicated.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        if (PublishOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(PublishOptions.Usage);
            return 2;
        }

        var report = await MeasureAsync(options);
        report.Print();
        return report is { Faults: [], Systems.Count: > 0 } ? 0 : 1;
    }

    public static async Task<Report> MeasureAsync(PublishOptions options)
    {
        var natsServer = NatsServer.Find(options.NatsServer);
        var report = new Report([.. options.Systems.Where(system => !system.IsNats || natsServer is not null)]);
        if (report.Systems.Count < options.Systems.Count)
            report.Notes.Add($"NATS is left out, because '{options.NatsServer}' was not found. Install it, or name it with --nats-server.");

        var collector = "";
        foreach (var comparisonGroup in ComparisonGroupsOf(report.Systems))
        {
            var fleets = comparisonGroup.Select(system => new Fleet(system, options)).ToList();
            try
            {
                await new PublishRun(options, fleets, report).MeasureAllAsync(natsServer);
                collector = $" with the {await fleets[0].CollectorAsync()}";
            }
            finally
            {
                fleets.ForEach(fleet => fleet.Dispose());
            }
        }

        report.Notes.Add(string.Create(
            CultureInfo.InvariantCulture,
            $"{options.Nodes} nodes, each in a process of its own{collector}. "
            + $"Medians of {options.Rounds} rounds, {options.Time.TotalSeconds} s a case, {Environment.ProcessorCount} cores."));
        if (options.Hocon != "")
            report.Notes.Add($"Further settings: {options.Hocon.ReplaceLineEndings(", ")}");

        return report;
    }

    /// <summary>
    /// Groups the systems that run at the same time. An idle Akka node takes about 4 % of a core, so a group holds only systems that are
    /// compared with each other. The remaining systems form a group of their own.
    /// </summary>
    private static IEnumerable<IEnumerable<Contender>> ComparisonGroupsOf(IReadOnlyList<Contender> systems)
    {
        var pairings = Pairing.Among(systems).ToList();
        return systems.GroupBy(system => pairings.Find(each => each.System == system || each.Baseline == system)?.System.Baselines[0]);
    }

    private async Task MeasureAllAsync(string? natsServer)
    {
        foreach (var fleet in fleets)
        {
            await fleet.StartAsync(natsServer);
            Trace($"{fleet.Contender.Name}: {fleet.ProcessIds}");
        }

        await RoundsAsync([.. options.Cases.Where(load => !load.ComesLast)], readsPeaks: true);
        await RoundsAsync([.. options.Cases.Where(load => load.ComesLast)], readsPeaks: false);
        report.Faults.AddRange(fleets.SelectMany(fleet => fleet.Faults));
    }

    private async Task RoundsAsync(Case[] cases, bool readsPeaks)
    {
        var turns = cases.SelectMany(load => fleets.Where(fleet => fleet.Contender.Supports(load)), (load, fleet) => (load, fleet))
            .ToList();
        if (turns is [])
            return;

        foreach (var loads in turns.GroupBy(turn => turn.fleet, turn => turn.load))
            await WarmUpAsync(loads.Key, [.. loads]);

        var names = string.Join(", ", fleets.Select(fleet => fleet.Contender.Name).Concat(cases.Select(load => load.Name)));
        for (var round = 1; round <= options.Rounds; round++)
        {
            await Console.Error.WriteLineAsync($"round {round} of {options.Rounds}: {names}");
            foreach (var (load, fleet) in turns)
            {
                var figures = await fleet.MeasureAsync(load, options.Time);
                report.Add(load, fleet.Contender, figures);
                Trace($"round {round}", load, fleet, figures);
            }

            foreach (var fleet in readsPeaks ? fleets : [])
                report.AddPeak(fleet.Contender, fleet.PeakMiB());
        }
    }

    private async Task WarmUpAsync(Fleet fleet, Case[] cases)
    {
        var warmUp = await WarmUp.RunAsync(options.WarmUp, fleet.UsageAsync, async time =>
        {
            foreach (var load in cases)
                Trace("warm-up", load, fleet, await fleet.RunAsync(load, time / cases.Length));
        });
        if (!warmUp.IsComplete)
            report.Notes.Add($"{fleet.Contender.Title}: {WarmUp.IncompleteNotice}");
        if (!cases[0].ComesLast)
            report.AddWarmUp(fleet.Contender, warmUp.CpuTime);
    }

    private void Trace(string phase, Case load, Fleet fleet, Figures figures) =>
        Trace($"{phase}, {load.Name}, {fleet.Contender.Name}: {figures.PerSecond:#,0} deliveries a second, {figures.CpuMicros:0.0} µs");

    private void Trace(FormattableString line)
    {
        if (options.IsVerbose)
            Console.Error.WriteLine(FormattableString.Invariant(line));
    }
}
