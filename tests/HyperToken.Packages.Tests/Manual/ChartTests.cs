using System.Text;
using HyperToken.Benchmarks;
using static System.Globalization.CultureInfo;

namespace HyperToken.Packages.Tests.Manual;

public sealed class ChartTests
{
    private const int LabelsWidth = 220;
    private const int PanelWidth = 415;
    private const int LongestBar = 120;
    private const string Ours = "#0969da", Theirs = "#8c959f";

    private static readonly (string Table, string Row, string Title, (string Column, string Label, string Colour)[] Bars)[] Panels =
    [
        ("3 nodes", "orders a second", "Orders a second, billed by a group of three",
        [
            ("durable in memory", "HyperToken, durable in memory", Ours),
            ("files, `sync = off`", "HyperToken, files without fsync", Ours),
            ("JetStream, 3 replicas", "JetStream, 3 replicas in files", Theirs),
            ("not durable", "HyperToken, not durable", Ours),
            ("JetStream, 1 replica", "JetStream, 1 replica in memory", Theirs),
        ]),
        ("deliveries a second", "a record, awaited", "Deliveries a second, to three subscribers",
        [
            ("topics", "HyperToken, over Akka.Remote", Ours),
            ("DistributedPubSub", "DistributedPubSub", Theirs),
            ("direct links", "HyperToken, on its own port", Ours),
            ("NATS", "NATS with TLS", Theirs),
        ]),
    ];

    [Fact]
    public void The_chart_in_the_readme_should_be_drawn_from_the_results()
    {
        var results = new RecordedFigures(File.ReadLines(Repository.PathOf("tests/HyperToken.Benchmarks/RESULTS.md")));
        var svg = new StringBuilder($"""
            <svg xmlns="http://www.w3.org/2000/svg" width="830" height="207" font-family="sans-serif" font-size="13" fill="#1f2328">
            <!-- Generated from RESULTS.md by {nameof(ChartTests)}. -->
            <rect width="830" height="207" fill="white"/>
            <text x="10" y="22">Records as JSON, with a process for each node, on two cores. Each panel has its own scale.</text>

            """);
        foreach (var (column, panel) in Panels.Index())
        {
            var labels = 10 + (column * PanelWidth);
            var left = labels + LabelsWidth;
            var rates = panel.Bars.Select(bar => Assert.NotNull(results.Find(panel.Table, panel.Row, bar.Column))).ToArray();
            svg.AppendLine($"""<text x="{labels}" y="54" font-weight="bold">{panel.Title}</text>""");
            foreach (var (row, (bar, rate)) in panel.Bars.Zip(rates).Index())
            {
                var length = (int)(LongestBar * rate / rates.Max());
                svg.AppendLine($"""<text x="{labels}" y="{TopOf(row) + 14}">{bar.Label}</text>""");
                svg.AppendLine($"""<rect x="{left}" y="{TopOf(row)}" width="{length}" height="19" fill="{bar.Colour}"/>""");
                svg.AppendLine(InvariantCulture, $"""<text x="{left + length + 5}" y="{TopOf(row) + 14}">{rate:N0}</text>""");
            }
        }

        GeneratedFile.Check("docs/images/throughput.svg", $"{svg}</svg>");
    }

    private static int TopOf(int row) => 66 + (27 * row);
}
