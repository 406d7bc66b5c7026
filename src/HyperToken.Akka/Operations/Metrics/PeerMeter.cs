using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using HyperToken.Metrics;
using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>
/// Holds the meter of the process and the peers that it measures. Listeners get the values of the latest report of each peer.
/// </summary>
internal static class PeerMeter
{
    private static readonly Meter Meter = new(PeerMetrics.MeterName, typeof(PeerMeter).Assembly.GetName().Version?.ToString(3));
    private static ImmutableList<PeerMetrics> _peers = [];

    static PeerMeter()
    {
        foreach (var counter in PeerCounterInstrument.All)
            AddInstrument(
                new ReportInstrument(
                    InstrumentKind.Counter, counter.Name, counter.Unit, counter.Description, report => [counter.Read(report.Counters)]),
                Reports);

        foreach (var instrument in ReportInstrument.All)
            AddInstrument(instrument, Reports);

        foreach (var instrument in EnvironmentInstrument.All)
            AddInstrument(instrument, HealthOfPeers);
    }

    /// <summary>Measures a peer from now on.</summary>
    public static void Add(PeerMetrics peer) => ImmutableInterlocked.Update(ref _peers, peers => peers.Add(peer));

    /// <summary>Stops measuring a peer.</summary>
    public static void Remove(PeerMetrics peer) => ImmutableInterlocked.Update(ref _peers, peers => peers.Remove(peer));

    /// <summary>Adds an instrument to the meter.</summary>
    /// <param name="instrument">The instrument.</param>
    /// <param name="reports">
    /// Returns the latest report of everything that is measured, each with its value of <see cref="PeerMetrics.PeerTag"/>.
    /// </param>
    public static void AddInstrument<TReport>(Instrument<TReport> instrument, Func<IEnumerable<(string Peer, TReport Report)>> reports)
    {
        var name = instrument.Name;
        var unit = instrument.Unit;
        var description = instrument.Description;
        switch (instrument.Kind)
        {
            case InstrumentKind.Counter:
                Meter.CreateObservableCounter(
                    name, () => Observe(static (reading, peer) => reading.ToLongMeasurement(peer)), unit, description);
                break;
            case InstrumentKind.UpDownCounter:
                Meter.CreateObservableUpDownCounter(
                    name, () => Observe(static (reading, peer) => reading.ToLongMeasurement(peer)), unit, description);
                break;
            default:
                Meter.CreateObservableGauge(
                    name, () => Observe(static (reading, peer) => reading.ToDoubleMeasurement(peer)), unit, description);
                break;
        }

        IEnumerable<Measurement<TValue>> Observe<TValue>(Func<Reading, string, Measurement<TValue>> measure)
            where TValue : struct =>
            from entry in reports()
            from reading in instrument.Read(entry.Report)
            select measure(reading, entry.Peer);
    }

    private static IEnumerable<(string Peer, PeerReport Report)> Reports() =>
        HealthOfPeers().Select(each => (each.Peer, each.Health.Report));

    /// <summary>Returns one <see cref="EnvironmentHealth"/> for each peer, the newest if the peer is registered twice.</summary>
    private static IEnumerable<(string Peer, EnvironmentHealth Health)> HealthOfPeers() =>
        from metrics in _peers.OrderByDescending(each => each.ReportRequestedAt).DistinctBy(each => each.Peer)
        let report = metrics.GetReportAndRefreshIfStale()
        where report is not null
        select (metrics.Name, new EnvironmentHealth(metrics.Peer, report));
}
