using System.Text.RegularExpressions;
using HyperToken.Listeners.Admin;
using HyperToken.Operations;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Admin;

public sealed class DocumentedInstrumentsTests
{
    [Fact]
    public void The_page_of_metrics_should_describe_every_instrument_as_the_code_does()
    {
        const string Page = "docs/reference/metrics.md";
        var cells = PeerCounterInstrument.All.Select(counter =>
            (counter.Name, Cells: $"Counter | `{counter.Unit}` | {counter.Description}"))
            .Concat(ReportInstrument.All.Select(CellsOf))
            .Concat(EnvironmentInstrument.All.Select(CellsOf))
            .Concat(RelayInstrument.All.Select(CellsOf))
            .ToDictionary();
        var text = File.ReadAllText(Repository.PathOf(Page));
        var firstFourCells = new Regex(@"^\| `(hypertoken\.\S+)` (\|[^|]*){3}", RegexOptions.Multiline);

        Assert.Equal(cells.Keys.Order(), firstFourCells.Matches(text).Select(row => row.Groups[1].Value).Order());
        GeneratedFile.Check(Page, firstFourCells.Replace(text, row => $"| `{row.Groups[1]}` | {cells[row.Groups[1].Value]} "));
    }

    [Theory]
    [InlineData("docker/alerts.yml")]
    [InlineData("docker/grafana.json")]
    public void Alerts_and_dashboard_use_metrics_that_are_served(string path)
    {
        string[] served =
        [
            .. PeerCounterInstrument.All.Select(counter => PrometheusName.OfMetric(counter.Name, counter.Unit, PrometheusType.Counter)),
            .. ReportInstrument.All.Select(NameOf),
            .. EnvironmentInstrument.All.Select(NameOf),
            .. RelayInstrument.All.Select(NameOf),
            "hypertoken_peer_id", "hypertoken_neighbour_id", "hypertoken_subscription", "hypertoken_topic", "hypertoken_kind",
            "hypertoken_stage",
        ];
        var used = Regex.Matches(File.ReadAllText(Repository.PathOf(path)), @"(?<!\$labels\.)hypertoken_[a-z_]+")
            .Select(match => match.Value)
            .Distinct()
            .ToArray();

        Assert.NotEmpty(used);
        Assert.Empty(used.Except(served));
    }

    private static string NameOf<TReport>(Instrument<TReport> instrument) => PrometheusName.OfMetric(
        instrument.Name, instrument.Unit, instrument.Kind == InstrumentKind.Counter ? PrometheusType.Counter : PrometheusType.Gauge);

    private static (string Name, string Cells) CellsOf<TReport>(Instrument<TReport> instrument) =>
        (instrument.Name, $"{instrument.Kind} | `{instrument.Unit}` | {instrument.Description}");
}
