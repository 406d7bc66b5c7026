using System.Text.RegularExpressions;
using HyperToken.Metrics;
using HyperToken.Relay.Admin;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Admin;

public sealed class DocumentedInstrumentsTests
{
    [Fact]
    public void Every_instrument_has_its_line_in_operating_and_no_line_is_of_none()
    {
        var lines = File.ReadLines(Find("docs/operating.md")).Where(line => line.StartsWith("| `hypertoken.", StringComparison.Ordinal));
        var documented = lines.Select(line => string.Join(' ', line.Split('|', StringSplitOptions.TrimEntries)[1..4]));

        Assert.Equal(
            PeerCounterInstrument.All.Select(counter => $"`{counter.Name}` c `{counter.Unit}`")
                .Concat(ReportInstrument.All.Select(Line))
                .Concat(HostInstrument.All.Select(Line))
                .Concat(RelayInstrument.All.Select(Line))
                .Order(),
            documented.Order());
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
            .. HostInstrument.All.Select(NameOf),
            .. RelayInstrument.All.Select(NameOf),
            "hypertoken_peer_id", "hypertoken_neighbour_id", "hypertoken_subscription", "hypertoken_topic",
        ];
        var used = Regex.Matches(File.ReadAllText(Find(path)), @"(?<!\$labels\.)hypertoken_[a-z_]+").Select(match => match.Value).Distinct().ToArray();

        Assert.NotEmpty(used);
        Assert.Empty(used.Except(served));
    }

    private static string NameOf<TReport>(Instrument<TReport> instrument) => PrometheusName.OfMetric(
        instrument.Name, instrument.Unit, instrument.Kind == InstrumentKind.Counter ? PrometheusType.Counter : PrometheusType.Gauge);

    private static string Line<TReport>(Instrument<TReport> instrument) =>
        $"`{instrument.Name}` {$"{instrument.Kind}"[..1].ToLowerInvariant()} `{instrument.Unit}`";

    private static string Find(string path)
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, path)))
                return Path.Combine(folder.FullName, path);
        }

        throw new FileNotFoundException($"{path} is in no folder above {AppContext.BaseDirectory}.");
    }
}
