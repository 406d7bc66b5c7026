using System.Diagnostics.Metrics;
using System.Globalization;

namespace HyperToken.Listeners.Admin;

/// <summary>
/// Collects the current values of all counters, up-down counters and gauges of some meters. It ignores histograms. The number of values per
/// instrument is limited; further ones are dropped and counted.
/// </summary>
internal sealed class MetricsCollector : IDisposable
{
    /// <summary>How many values one instrument may have, one for each combination of attributes.</summary>
    public const int MaxValues = 1_000;

    private const string DroppedName = "hypertoken_metrics_dropped_total";
    private const string NoLabels = "";
    private readonly Lock _lock = new();
    private readonly MeterListener _listener = new();
    private readonly Dictionary<Instrument, Series> _series = [];
    private long _dropped;

    /// <param name="meterNames">The names of the meters.</param>
    public MetricsCollector(params IEnumerable<string> meterNames)
    {
        HashSet<string> names = [.. meterNames];
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (names.Contains(instrument.Meter.Name) && Series.For(instrument) is { } series)
                Listen(instrument, series, listener);
        };
        _listener.MeasurementsCompleted = (instrument, _) => Forget(instrument);
        RegisterCallback<byte>();
        RegisterCallback<short>();
        RegisterCallback<int>();
        RegisterCallback<long>();
        RegisterCallback<float>();
        RegisterCallback<double>();
        RegisterCallback<decimal>();
        _listener.Start();
    }

    /// <summary>Reads all instruments now.</summary>
    /// <returns>The metrics by name, without those that have no value.</returns>
    public IReadOnlyList<PrometheusMetric> Collect()
    {
        lock (_lock)
        {
            foreach (var series in _series.Values.Where(series => series.IsObservable))
                series.Values.Clear();

            _listener.RecordObservableInstruments();
            var metrics = new SortedDictionary<string, PrometheusMetric>(StringComparer.Ordinal)
            {
                [DroppedName] = new(
                    DroppedName,
                    PrometheusType.Counter,
                    "Values left out here, because one instrument had too many.",
                    new Dictionary<string, double> { [NoLabels] = _dropped }),
            };
            foreach (var series in _series.Values.Where(series => series.Values.Count > 0))
                metrics[series.Name] = metrics.TryGetValue(series.Name, out var same) ? series.MergedInto(same) : series.Metric();

            return [.. metrics.Values];
        }
    }

    /// <summary>Stops collecting.</summary>
    public void Dispose() => _listener.Dispose();

    private void RegisterCallback<TValue>()
        where TValue : struct, IConvertible =>
        _listener.SetMeasurementEventCallback<TValue>(
            (instrument, value, attributes, _) => Record(instrument, value.ToDouble(CultureInfo.InvariantCulture), attributes));

    private void Listen(Instrument instrument, Series series, MeterListener listener)
    {
        lock (_lock)
            _series[instrument] = series;

        listener.EnableMeasurementEvents(instrument);
    }

    private void Forget(Instrument instrument)
    {
        lock (_lock)
            _series.Remove(instrument);
    }

    private void Record(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> attributes)
    {
        var labels = PrometheusText.Labels(attributes);
        lock (_lock)
        {
            if (_series.TryGetValue(instrument, out var series) && !series.TryAdd(labels, value))
                _dropped++;
        }
    }

    /// <summary>The values of one instrument.</summary>
    private sealed class Series(string name, PrometheusType type, string help, bool isObservable, bool reportsDeltas)
    {
        public string Name => name;

        /// <summary>Whether the instrument is observable, so that each collection replaces all values.</summary>
        public bool IsObservable => isObservable;

        public Dictionary<string, double> Values { get; } = [];

        /// <summary>Returns an empty series, or null for an instrument that is not collected.</summary>
        public static Series? For(Instrument instrument)
        {
            var kind = instrument.GetType().Name.Split('`')[0];
            var isCounter = kind is "Counter" or "ObservableCounter";
            if (!isCounter && kind is not ("UpDownCounter" or "ObservableUpDownCounter" or "Gauge" or "ObservableGauge"))
                return null;

            var type = isCounter ? PrometheusType.Counter : PrometheusType.Gauge;

            // The unit "1" adds the suffix "_ratio" to a Prometheus gauge, which would be wrong for an up-down counter.
            var unit = instrument.Unit == "1" && !kind.EndsWith("Gauge", StringComparison.Ordinal) ? null : instrument.Unit;
            return new Series(
                PrometheusName.OfMetric(instrument.Name, unit, type),
                type,
                instrument.Description ?? "",
                instrument.IsObservable,
                reportsDeltas: kind is "Counter" or "UpDownCounter");
        }

        /// <summary>Keeps a value. Returns false if there are too many already.</summary>
        public bool TryAdd(string labels, double value)
        {
            if (!Values.TryGetValue(labels, out var before) && Values.Count >= MaxValues)
                return false;

            Values[labels] = reportsDeltas ? before + value : value;
            return true;
        }

        public PrometheusMetric Metric() => new(name, type, help, new Dictionary<string, double>(Values));

        /// <summary>
        /// Copies the values into the metric of the same name. Several meters may use the name; if their types differ, the first one
        /// counts.
        /// </summary>
        public PrometheusMetric MergedInto(PrometheusMetric same)
        {
            if (same.Type != type)
                return same;

            var values = new Dictionary<string, double>(same.Values);
            foreach (var (labels, value) in Values)
                values[labels] = value;

            return same with { Values = values };
        }
    }
}
