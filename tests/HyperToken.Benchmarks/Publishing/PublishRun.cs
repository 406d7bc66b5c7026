using System.Diagnostics;
using System.Globalization;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>
/// Publishes as services do, with each node in a process of its own, beside DistributedPubSub and NATS. The processes stay for all rounds,
/// because a warm-up takes as long as a round.
/// </summary>
internal sealed class PublishRun(PublishOptions options, IReadOnlyList<Fleet> fleets, Report report)
{
    /// <returns>1 if a message was missing or came twice.</returns>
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
        var report = new Report([.. options.Systems.Where(system => system != Contender.Nats || natsServer is not null)]);
        if (report.Systems.Count < options.Systems.Count)
            report.Notes.Add($"NATS is left out, because '{options.NatsServer}' was not found. Install it, or name it with --nats-server.");

        var fleets = report.Systems.Select(system => new Fleet(system, options)).ToList();
        try
        {
            if (fleets.Count > 0)
                await new PublishRun(options, fleets, report).MeasureAllAsync(natsServer);

            return report;
        }
        finally
        {
            fleets.ForEach(fleet => fleet.Dispose());
        }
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
        if (options.IsVerbose)
            await TraceIdleAsync();

        report.Faults.AddRange(fleets.SelectMany(fleet => fleet.Faults));
        var collector = await fleets[0].CollectorAsync();
        report.Notes.Add(string.Create(
            CultureInfo.InvariantCulture,
            $"{options.Nodes} nodes, each in a process of its own with the {collector}. "
            + $"Medians of {options.Rounds} rounds, {options.Time.TotalSeconds} s a case, {Environment.ProcessorCount} cores."));
        if (options.Hocon != "")
            report.Notes.Add($"Further settings: {options.Hocon.ReplaceLineEndings(", ")}");
    }

    private async Task RoundsAsync(Case[] cases, bool readsPeaks)
    {
        var turns = cases.SelectMany(load => fleets.Where(fleet => fleet.Contender.Carries(load)), (load, fleet) => (load, fleet)).ToList();
        if (turns is [])
            return;

        foreach (var (load, fleet) in options.WarmUpOfCase > TimeSpan.Zero ? turns : [])
            Trace("warm-up", load, fleet, await fleet.RunAsync(load, options.WarmUpOfCase));

        for (var round = 1; round <= options.Rounds; round++)
        {
            await Console.Error.WriteLineAsync($"round {round} of {options.Rounds}: {string.Join(", ", cases.Select(load => load.Name))}");
            foreach (var (load, fleet) in turns)
            {
                var figures = await fleet.MeasureAsync(load, options.Time);
                report.Add(load, fleet.Contender, figures);
                Trace($"round {round}", load, fleet, figures);
            }

            foreach (var fleet in readsPeaks ? fleets : [])
                report.AddPeak(fleet.Contender, await fleet.PeakMiBAsync());
        }
    }

    /// <summary>Shows what the systems that wait take from the one that is measured.</summary>
    private async Task TraceIdleAsync()
    {
        var (before, began) = (await Task.WhenAll(fleets.Select(fleet => fleet.CpuTimeAsync())), Stopwatch.GetTimestamp());
        await Task.Delay(TimeSpan.FromSeconds(1));
        var (after, took) = (await Task.WhenAll(fleets.Select(fleet => fleet.CpuTimeAsync())), Stopwatch.GetElapsedTime(began));
        foreach (var (i, fleet) in fleets.Index())
            Trace($"{fleet.Contender.Name}: {100 * (after[i] - before[i]) / took:0.0} % of a core while idle");
    }

    private void Trace(string phase, Case load, Fleet fleet, Figures figures) =>
        Trace($"{phase}, {load.Name}, {fleet.Contender.Name}: {figures.PerSecond:#,0} deliveries a second, {figures.CpuMicros:0.0} µs");

    private void Trace(FormattableString line)
    {
        if (options.IsVerbose)
            Console.Error.WriteLine(FormattableString.Invariant(line));
    }
}
