using System.Globalization;

namespace HyperToken.Node.Soak;

/// <summary>A metric that must not grow during a soak test.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Read">Reads it from a sample.</param>
/// <param name="Slack">The absolute growth that is always tolerated, because small values fluctuate.</param>
internal sealed record SoakMetric(string Name, Func<SoakSample, double> Read, double Slack)
{
    public static IReadOnlyList<SoakMetric> All { get; } =
    [
        new("objects, MiB", sample => sample.HeapMiB, Slack: 5),
        new("process, MiB", sample => sample.ProcessMiB, Slack: 50),
        new("handles", sample => sample.Handles, Slack: 10),
        new("threads", sample => sample.Threads, Slack: 5),
        new("timers", sample => sample.Timers, Slack: 20),
        new("waiting frames", sample => sample.Queued, Slack: 100),
        new("running lookups", sample => sample.RunningLookups, Slack: 20),
    ];
}

/// <summary>The values of one metric over the whole run.</summary>
internal sealed class SoakSeries
{
    private const double MaxGrowth = 1.1;
    private const string Bars = "▁▂▃▄▅▆▇█";
    private readonly SoakMetric _metric;
    private readonly double[] _values;
    private readonly double _first;
    private readonly double _last;

    /// <param name="metric">The metric.</param>
    /// <param name="values">At least three values, in chronological order.</param>
    public SoakSeries(SoakMetric metric, double[] values)
    {
        _metric = metric;
        _values = values;
        var third = values.Length / 3;
        _first = Median(values[..third]);
        _last = Median(values[^third..]);
    }

    /// <summary>Whether the growth from the first third to the last is within the tolerance.</summary>
    public bool IsFlat => _last <= Math.Max(_first * MaxGrowth, _first + _metric.Slack);

    /// <summary>The table row, with a sparkline.</summary>
    public override string ToString()
    {
        var max = Math.Max(_values.Max(), 1);
        var plot = string.Concat(_values.Select(value => Bars[(int)Math.Min(Bars.Length - 1, Bars.Length * value / max)]));
        return string.Create(
            CultureInfo.InvariantCulture, $"{_metric.Name,-18} {_first,12:0} {_last,12:0}  {(IsFlat ? "flat " : "GROWS")} {plot}");
    }

    private static double Median(double[] values)
    {
        Array.Sort(values);
        return values[values.Length / 2];
    }
}
