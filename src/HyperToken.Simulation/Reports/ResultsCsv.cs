using System.Text;
using HyperToken.Simulation.Options.Settings.Forms;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>
/// Formats results as comma-separated values. The columns are the fields of the JSON output, with nested names joined. Missing
/// figures are empty.
/// </summary>
public static class ResultsCsv
{
    /// <summary>
    /// Formats a header line, then one line per result. Settings that are tried with several values have the last columns.
    /// </summary>
    public static string Format(IReadOnlyList<SimulationResult> results) => Write(results, separator: ',', decimalMark: '.');

    /// <summary>
    /// Formats the same lines with decimal commas, and semicolons between the values, as spreadsheets in much of Europe expect.
    /// </summary>
    public static string FormatWithDecimalComma(IReadOnlyList<SimulationResult> results) =>
        Write(results, separator: ';', decimalMark: ',');

    private static string Write(IReadOnlyList<SimulationResult> results, char separator, char decimalMark)
    {
        ArgumentNullException.ThrowIfNull(results);
        var figuresByIsTrailing = ResultFigures.All
            .Where(figure => !figure.IsOptional || results.Any(result => figure.Of(result) is not null))
            .ToLookup(figure => figure.IsTrailing, figure => new Column(figure.Name, result => Number(figure.Of(result))));
        Column[] columns =
        [
            new("case", result => AsText(result.Case)),
            new("topology", result => EnumText.Write(result.Topology)),
            new("plan", result => EnumText.Write(result.Plan)),
            new("build", result => EnumText.Write(result.Build)),
            new("peers", result => Number(result.Peers)),
            new("seed", result => $"{result.Seed}"),
            .. figuresByIsTrailing[false],
            new("traceHash", result => result.TraceHash),
            new("partial", result => result.IsPartial ? "true" : "false"),
        ];
        var swept = results.SelectMany(result => result.Swept?.Keys ?? []).Except(columns.Select(column => column.Name));
        columns =
        [
            .. columns,
            .. swept.Select(name => new Column(name, result => Setting(result.Swept?.GetValueOrDefault(name)))),
            .. figuresByIsTrailing[true],
        ];
        var text = new StringBuilder().AppendJoin(separator, columns.Select(column => column.Name)).Append('\n');
        foreach (var result in results)
            text.AppendJoin(separator, columns.Select(column => Quote(column.Value(result), separator))).Append('\n');

        return text.ToString();

        string? Number(double? value) => value is { } number ? NumberText.Write(number).Replace('.', decimalMark) : null;

        string? Setting(string? value) =>
            value is not null && NumberText.Read(value) is not null ? value.Replace('.', decimalMark) : AsText(value);
    }

    /// <summary>Escapes text that a spreadsheet would evaluate as a formula.</summary>
    private static string? AsText(string? text) => text is ['=' or '+' or '-' or '@' or '\t' or '\r', ..] ? $"'{text}" : text;

    private static string? Quote(string? text, char separator) =>
        text?.IndexOfAny([separator, '"', '\r', '\n']) >= 0 ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;

    private sealed record Column(string Name, Func<SimulationResult, string?> Value);
}
