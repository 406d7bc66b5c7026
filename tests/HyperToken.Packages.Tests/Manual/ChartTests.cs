using System.Text;
using HyperToken.Benchmarks;
using static System.Globalization.CultureInfo;

namespace HyperToken.Packages.Tests.Manual;

public sealed class ChartTests
{
    private const int LabelsWidth = 210;
    private const int PanelWidth = 205;
    private const int LongestBar = 125;

    private static readonly (string Row, string Title)[] Panels =
    [
        ("256 bytes, awaited, after a quiet period", "256 bytes"),
        ("a record, awaited", "a record as JSON"),
        ("16 KB, awaited", "16 KB"),
    ];

    private static readonly (string Column, string Label, string Colour)[] Systems =
    [
        ("topics", "HyperToken, default settings", "#0969da"),
        ("direct links", "HyperToken, on its own port", "#54aeff"),
        ("DistributedPubSub", "DistributedPubSub", "#8c959f"),
        ("NATS", "NATS", "#8c959f"),
    ];

    [Fact]
    public void The_chart_in_the_readme_should_be_drawn_from_the_results()
    {
        var results = new RecordedFigures(File.ReadLines(Repository.PathOf("tests/HyperToken.Benchmarks/RESULTS.md")));
        var svg = new StringBuilder($"""
            <svg xmlns="http://www.w3.org/2000/svg" width="830" height="180" font-family="sans-serif" font-size="13" fill="#1f2328">
            <!-- Generated from RESULTS.md by {nameof(ChartTests)}. -->
            <rect width="830" height="180" fill="white"/>
            <text x="10" y="22">Deliveries a second, from one process to three, on two cores. Each panel has its own scale.</text>

            """);
        foreach (var (row, system) in Systems.Index())
            svg.AppendLine($"""<text x="10" y="{TopOf(row) + 14}">{system.Label}</text>""");

        foreach (var (column, panel) in Panels.Index())
        {
            var left = LabelsWidth + (column * PanelWidth);
            var rates = Systems.Select(system => Assert.NotNull(results.Find("deliveries a second", panel.Row, system.Column))).ToArray();
            svg.AppendLine($"""<text x="{left}" y="54" font-weight="bold">{panel.Title}</text>""");
            foreach (var (row, rate) in rates.Index())
            {
                var length = (int)(LongestBar * rate / rates.Max());
                svg.AppendLine($"""<rect x="{left}" y="{TopOf(row)}" width="{length}" height="19" fill="{Systems[row].Colour}"/>""");
                svg.AppendLine(InvariantCulture, $"""<text x="{left + length + 5}" y="{TopOf(row) + 14}">{rate:N0}</text>""");
            }
        }

        GeneratedFile.Check("docs/images/throughput.svg", $"{svg}</svg>");
    }

    private static int TopOf(int row) => 66 + (27 * row);
}
