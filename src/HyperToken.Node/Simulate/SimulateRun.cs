using System.Text;
using HyperToken.Node.Simulate.Progress;
using HyperToken.Simulation;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Reports;
using HyperToken.Simulation.Reports.Plots;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Node.Simulate;

/// <summary>One invocation of <c>simulate</c>: executes the runs, prints their results, and writes plots and the report.</summary>
internal sealed class SimulateRun(
    SimulateSettings settings, SimulationRunner? simulator, IRunProgress progress, TextWriter output, TextWriter error)
{
    /// <summary>Executes the runs until all are done or <paramref name="stop"/> is cancelled, and prints the results.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    /// <exception cref="UsageException">The folder for the plots or the report is not writable.</exception>
    public int Run(CancellationToken stop)
    {
        settings.Plots?.Prepare();
        settings.Report?.Folder.Prepare();
        var results = Simulate(stop);
        output.Write(Format(results));
        output.Flush();
        var check = new ExpectationCheck(settings.Runs, results);
        var plotsSucceeded = settings.Plots is not { } plots || TryWrite("plots", () => Draw(plots, results));
        var reportSucceeded = settings.Report is not { } report || TryWrite("the report", () => Write(report, results, check));
        foreach (var result in results.Where(result => result.DeliveredTwice > 0))
            error.WriteLine($"warning: {result.DeliveredTwice} messages were delivered twice ({result.Peers} peers, seed {result.Seed}).");

        var isWithinLimits = ReportLimits(check);
        var done = results.Count(result => !result.IsPartial);
        if (done < settings.Runs.Count)
        {
            error.WriteLine($"hypertoken: stopped; {done} of {settings.Runs.Count} runs were finished.");
            return ExitCode.Interrupted;
        }

        return plotsSucceeded && reportSucceeded && isWithinLimits ? ExitCode.Success : ExitCode.Failure;
    }

    private IReadOnlyList<SimulationOptions> Options => [.. settings.Runs.Select(run => run.Options)];

    /// <summary>Prints each limit that the scenario sets on its results and that a run violated. Returns true if there is none.</summary>
    private bool ReportLimits(ExpectationCheck check)
    {
        foreach (var broken in check.Broken)
            error.WriteLine($"broken: {broken}");
        if (check.Checked > 0)
            error.WriteLine($"limits: {check.Checked} checked, {(check.Broken.Count == 0 ? "all kept" : $"{check.Broken.Count} broken")}");

        return check.Broken.Count == 0;
    }

    private IReadOnlyList<SimulationResult> Simulate(CancellationToken stop)
    {
        // Label each result with its values of the swept settings: those that differ between the runs.
        var swept = Sweep.Of(settings.Runs);
        return [.. RunBatch(Options, stop).Select((result, i) =>
            result with { Case = settings.Runs[i].Case, Swept = Sweep.ValuesOf(settings.Runs[i], swept) })];
    }

    private IReadOnlyList<SimulationResult> RunBatch(IReadOnlyList<SimulationOptions> runs, CancellationToken stop)
    {
        try
        {
            return simulator is null
                ? SimulationBatch.RunSimulationBatch(runs, progress, OnRunEnded, stop)
                : SimulationBatch.RunSimulationBatch(runs, simulator, progress, stop);
        }
        finally
        {
            progress.End();
        }
    }

    /// <summary>The table comes after the last run, which may take minutes.</summary>
    private void OnRunEnded(int index, SimulationResult result)
    {
        if (settings.Runs.Count > 1 && !result.IsPartial)
            progress.Keep(ProgressText.OfEnded(index + 1, settings.Runs.Count, result));
    }

    private string Format(IReadOnlyList<SimulationResult> results) => settings.Format switch
    {
        OutputFormat.Json => ResultsJson.Format(results),
        OutputFormat.Csv => ResultsCsv.Format(results),
        OutputFormat.CsvWithDecimalComma => ResultsCsv.FormatWithDecimalComma(results),
        _ when results.Count == 0 => "",
        _ => $"{(settings.Title is null ? "" : $"{settings.Title}\n\n")}{SimulationReport.Format(Options, results)}",
    };

    private void Draw(ResultFolder folder, IReadOnlyList<SimulationResult> results)
    {
        var drawings = ResultPlots.Draw(results).Select(svg => KeyValuePair.Create(svg.Key, Encoding.UTF8.GetBytes(svg.Value)));
        foreach (var (name, content) in drawings.Concat(ResultPlots.DrawPdf(results)))
            error.WriteLine($"plot: {folder.Write(name, content)}");
    }

    private void Write(ReportFile file, IReadOnlyList<SimulationResult> results, ExpectationCheck check)
    {
        var page = new HtmlReport(settings.Title, file.Command, VersionInfo.ProductVersion)
            .Format(Options, results, check.Broken.Select(limit => $"{limit}"));
        error.WriteLine($"report: {file.Folder.Write(file.Name, Encoding.UTF8.GetBytes(page))}");
    }

    private bool TryWrite(string what, Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            error.WriteLine($"hypertoken: {what} cannot be written: {unwritable.Message}");
            return false;
        }
    }
}
