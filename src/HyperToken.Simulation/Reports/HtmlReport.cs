using System.Text;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Reports.Plots;
using HyperToken.Simulation.Results;
using static System.Net.WebUtility;

namespace HyperToken.Simulation.Reports;

/// <summary>
/// Writes the results of a batch of simulations as a self-contained web page without scripts, so that it can be emailed and archived.
/// </summary>
/// <param name="Title">The description of the scenario, or null without a scenario.</param>
/// <param name="Command">The command that reproduces the runs.</param>
/// <param name="Version">The version of the program.</param>
internal sealed record HtmlReport(string? Title, string Command, string Version)
{
    private const int MaxValues = 8;

    private const string Style = """
        body { margin: 2rem auto; padding: 0 1rem; max-width: 68rem; font: 16px/1.5 system-ui, sans-serif; color: #22272b }
        h1 { font-size: 1.5rem; line-height: 1.3 } h2 { font-size: 1.1rem; margin-top: 2rem }
        table { border-collapse: collapse; font-variant-numeric: tabular-nums } th { border-bottom: 1px solid #888 }
        th, td { padding: .2rem .6rem; text-align: right; white-space: nowrap } .text { text-align: left } tbody tr:nth-child(even) { background: #f3f4f5 }
        pre, .wide { overflow-x: auto } pre { font-size: .8rem; color: #444 } dt { font-weight: 600 } img { width: 33rem; max-width: 100% }
        """;

    /// <summary>Settings that the list of options omits, because the heading names them or they do not affect the results.</summary>
    private static readonly string[] Unlisted = ["peers", "topology", "threads"];

    /// <summary>Returns the page.</summary>
    /// <param name="options">The options of the planned runs.</param>
    /// <param name="results">One result for each run that was begun.</param>
    /// <param name="broken">The violated limits of the scenario.</param>
    public string Format(IReadOnlyList<SimulationOptions> options, IReadOnlyList<SimulationResult> results, IEnumerable<string> broken)
    {
        ArgumentNullException.ThrowIfNull(options);
        var settings =
            SimulationSettings.All.Select(setting => (Setting: setting, Values: options.Select(setting.Get).Distinct().ToArray()))
                .ToArray();
        var question = HtmlEncode(QuestionOf(options, settings));

        // List the settings that differ from their defaults, and always the latency.
        var listed = settings.Where(each => !Unlisted.Contains(each.Setting.Name)
            && (each.Setting.Name == "latency" || !each.Values.SequenceEqual([each.Setting.Get(new SimulationOptions())])));
        var definitions = listed.Select(each =>
            $"<dt>{each.Setting.OptionName} {HtmlEncode(ListOf(each.Values))}</dt><dd>{HtmlEncode(each.Setting.Description)}</dd>");
        string[] warnings =
        [
            .. broken.Select(limit => $"Broken limit: {limit}"),
            .. results.Count(result => !result.IsPartial) < options.Count
                ? (string[])[$"Not all runs were finished. A run with * was {ResultsTable.StoppedEarlyNote}."]
                : [],
        ];
        return $"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width">
            <title>{question}</title>
            <style>
            {Style}
            </style>
            <h1>{question}</h1>
            <p>{HtmlEncode(Title is null ? "" : $"{Title.TrimEnd('.')}. ")}Simulated peers ran HyperToken's own protocol code in virtual time, with these options:</p>
            <dl>
            {string.Join('\n', definitions)}
            </dl>
            <h2>Results</h2>
            {string.Concat(warnings.Select(warning => $"<p><strong>{HtmlEncode(warning)}</strong></p>"))}
            <div class="wide">{ResultsTable.Of(results).ToHtml()}</div>
            <pre>{HtmlEncode(ResultsTable.WhatIsCounted)}</pre>
            <p>All figures for a spreadsheet: {Download("results.csv", ResultsCsv.Format(results), "with decimal points")},
            {Download("results-decimal-comma.csv", ResultsCsv.FormatWithDecimalComma(results), "with decimal commas")}.</p>
            {string.Join('\n', ResultPlots.Draw(results).Select(plot => $"<img alt=\"Plot of {Path.GetFileNameWithoutExtension(plot.Key)}\" src=\"{DataUrl("image/svg+xml", plot.Value)}\">"))}
            <h2>Details</h2>
            <pre>{HtmlEncode(SimulationReport.FormatDetails(options, results))}</pre>
            <h2>To repeat it</h2>
            <p>With HyperToken {HtmlEncode(Version)}, this command gives the same events on any machine:</p>
            <pre>{HtmlEncode(Command)}</pre>
            </html>

            """;
    }

    private static string QuestionOf(IReadOnlyList<SimulationOptions> options, (SimulationSetting Setting, string[] Values)[] settings)
    {
        var subject = options.Any(run => run.Broadcasts > 0)
            ? "broadcasts"
            : options.Any(run => run.Claims > 0) ? "claims" : options.Any(run => run.Lookups > 0) ? "lookups" : "links and tables";
        var swept = settings.Where(each => each.Values.Length > 1 && each.Setting.Name != "seed" && !Unlisted.Contains(each.Setting.Name))
            .Select(each => $"{each.Setting.OptionName[2..].Replace('-', ' ')} is {ListOf(each.Values)}").ToArray();
        return $"How do {subject} fare among {ValuesOf("peers")} peers "
            + $"({ValuesOf("topology")}){(swept.Length == 0 ? "" : $" when {string.Join(", and ", swept)}")}?";

        string ValuesOf(string name) => ListOf(settings.Single(each => each.Setting.Name == name).Values);
    }

    private static string ListOf(string[] values) => values switch
    {
        [var only] => only,
        { Length: > MaxValues } => $"{values[0]}, {values[1]} … {values[^1]}",
        _ => $"{string.Join(", ", values[..^1])} or {values[^1]}",
    };

    /// <summary>Returns a download link that embeds a CSV file, with the byte-order mark that Excel needs to read UTF-8.</summary>
    private static string Download(string name, string csv, string label) =>
        $"<a download=\"{name}\" href=\"{DataUrl("text/csv", $"\uFEFF{csv}")}\">{label}</a>";

    private static string DataUrl(string type, string content) =>
        $"data:{type};base64,{Convert.ToBase64String(Encoding.UTF8.GetBytes(content))}";
}
