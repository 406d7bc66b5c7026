using System.Text;
using HyperToken.Node.Simulate.Progress;
using HyperToken.Simulation;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Reports;
using HyperToken.Simulation.Reports.Plots;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Node.Simulate;

/// <summary>One run of <c>simulate</c>: makes the runs, prints their results and draws plots.</summary>
internal sealed class SimulateRun(
    SimulateSettings settings, SimulationRunner simulator, IRunProgress progress, TextWriter output, TextWriter error)
{
    /// <summary>Makes all runs, or those before <paramref name="stop"/>, and prints the results.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    /// <exception cref="UsageException">Plots cannot be written.</exception>
    public int Run(CancellationToken stop)
    {
        settings.Plots?.Prepare();
        var results = Simulate(stop);
        output.Write(Format(results));
        output.Flush();
        var isDrawn = settings.Plots is null || TryDraw(settings.Plots, results);
        var isKept = IsKept(results);
        var done = results.Count(result => !result.IsPartial);
        if (done < settings.Runs.Count)
        {
            error.WriteLine($"hypertoken: stopped; {done} of {settings.Runs.Count} runs were finished.");
            return ExitCode.Interrupted;
        }

        return isDrawn && isKept ? ExitCode.Success : ExitCode.Failure;
    }

    private IReadOnlyList<SimulationOptions> Options => [.. settings.Runs.Select(run => run.Options)];

    /// <summary>Reports which limits of the scenario were broken.</summary>
    private bool IsKept(IReadOnlyList<SimulationResult> results)
    {
        var check = new ExpectationCheck(settings.Runs, results);
        foreach (var broken in check.Broken)
            error.WriteLine($"broken: {broken}");
        if (check.Checked > 0)
            error.WriteLine($"limits: {check.Checked} checked, {(check.Broken.Count == 0 ? "all kept" : $"{check.Broken.Count} broken")}");

        return check.Broken.Count == 0;
    }

    private IReadOnlyList<SimulationResult> Simulate(CancellationToken stop)
    {
        try
        {
            var results = SimulationBatch.RunSimulationBatch(Options, simulator, progress, stop);
            var swept = Sweep.Of(settings.Runs);
            return [.. results.Select((result, i) => result with { Case = settings.Runs[i].Case, Swept = Sweep.ValuesOf(settings.Runs[i], swept) })];
        }
        finally
        {
            progress.End();
        }
    }

    private string Format(IReadOnlyList<SimulationResult> results) => settings.Format switch
    {
        OutputFormat.Json => ResultsJson.Format(results),
        OutputFormat.Csv => ResultsCsv.Format(results),
        OutputFormat.CsvWithDecimalComma => ResultsCsv.FormatWithDecimalComma(results),
        _ when results.Count == 0 => "",
        _ => $"{(settings.Title is null ? "" : $"{settings.Title}\n\n")}{SimulationReport.Format(Options, results)}",
    };

    private bool TryDraw(PlotFolder folder, IReadOnlyList<SimulationResult> results)
    {
        try
        {
            var drawings = ResultPlots.Draw(results).Select(svg => KeyValuePair.Create(svg.Key, Encoding.UTF8.GetBytes(svg.Value)));
            foreach (var (name, content) in drawings.Concat(ResultPlots.DrawPdf(results)))
                error.WriteLine($"plot: {folder.Write(name, content)}");

            return true;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            error.WriteLine($"hypertoken: plots cannot be written: {unwritable.Message}");
            return false;
        }
    }
}
