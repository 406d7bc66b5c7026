using System.Globalization;
using System.Net;
using System.Text;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings.Forms;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>A text table. Columns are as wide as their widest cell and two spaces apart, and numbers are right-aligned.</summary>
internal sealed class TextTable(params string[] headings)
{
    private readonly List<string[]> _rows = [];

    /// <summary>The columns that are left-aligned.</summary>
    public required IReadOnlySet<int> LeftAligned { get; init; }

    public void Add(params string[] cells) => _rows.Add(cells);

    public override string ToString()
    {
        var widths = headings.Select((heading, column) => _rows.Select(row => row[column].Length).Append(heading.Length).Max()).ToArray();
        var text = new StringBuilder();
        AppendLine(text, headings, widths);
        AppendLine(text, [.. widths.Select(width => new string('-', width))], widths);
        foreach (var row in _rows)
            AppendLine(text, row, widths);

        return text.ToString();
    }

    public string ToHtml()
    {
        return $"<table>\n<thead>{RowOf(headings, "th")}</thead>\n<tbody>\n{string.Join('\n', _rows.Select(row => RowOf(row, "td")))}\n</tbody>\n</table>";

        string RowOf(string[] cells, string tag) =>
            $"<tr>{string.Concat(cells.Select((cell, i) => $"<{tag}{(LeftAligned.Contains(i) ? " class=\"text\"" : "")}>{WebUtility.HtmlEncode(cell)}</{tag}>"))}</tr>";
    }

    private void AppendLine(StringBuilder text, string[] cells, int[] widths)
    {
        var padded = cells.Select((cell, i) => LeftAligned.Contains(i) ? cell.PadRight(widths[i]) : cell.PadLeft(widths[i]));
        text.Append(string.Join("  ", padded).TrimEnd()).Append('\n');
    }
}

/// <summary>Formats figures for people to read.</summary>
internal static class FigureText
{
    private const string Nothing = "-";

    // Compensates for rounding errors: 0.29 times a million is slightly less than 290,000.
    private const double Noise = 1e-6;

    public static string Whole(double? value) => Format(value, "0");

    public static string Tenths(double? value) => Format(value, "0.0");

    public static string Hundredths(double? value) => Format(value, "0.00");

    public static string Thousandths(double? value) => Format(value, "0.000");

    /// <summary>Formats a percentage. It truncates instead of rounding, so that 100 % always means everything.</summary>
    /// <param name="share">The share, 0 to 1.</param>
    public static string Percent(double? share) =>
        share is null ? Nothing : $"{Format(Math.Floor((share.Value * 1_000_000) + Noise) / 10_000, "0.00##")} %";

    /// <summary>Formats a large number with k, M or G.</summary>
    public static string Abbreviated(double value) => value switch
    {
        >= 1e9 => $"{Format(value / 1e9, "0.00")} G",
        >= 1e6 => $"{Format(value / 1e6, "0.00")} M",
        >= 1e4 => $"{Format(value / 1e3, "0")} k",
        _ => Format(value, "0"),
    };

    /// <summary>Returns the topology, followed by the plan if it is not the default.</summary>
    public static string TopologyAndPlan(SimulationResult result)
    {
        var usual = new SimulationOptions { Topology = result.Topology }.EffectivePlan;
        var topology = EnumText.Write(result.Topology);
        return result.Plan == usual ? topology : $"{topology} ({EnumText.Write<BroadcastPlan>(result.Plan)})";
    }

    private static string Format(double? value, string format) => value?.ToString(format, CultureInfo.InvariantCulture) ?? Nothing;
}
