using HyperToken.Simulation.Options.Files;

namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>
/// Reads and writes latencies in milliseconds, as <c>50</c>, <c>10..100</c>, <c>lognormal:40,0.5</c>, <c>regions</c> or
/// <c>file:pings.csv</c>.
/// </summary>
internal static class LatencyText
{
    public const string Allowed =
        "MIN..MAX of 1 to 60000 ms, one time such as 50ms, lognormal:MEDIAN,SIGMA of 1 to 10000 ms and 0 to 2, regions, or file:PATH";
    private const string LogNormal = "lognormal:";
    private const string Regions = "regions";
    private static readonly NumberRange Bounds = new(1, 60_000);
    private static readonly NumberRange Medians = new(1, 10_000);
    private static readonly NumberRange Sigmas = new(0, 2);

    public static LatencyOptions? Read(string text)
    {
        if (text == Regions)
            return RegionLatency.World;
        if (text.StartsWith(MeasuredLatency.Prefix, StringComparison.Ordinal))
            return MeasuredLatency.Read(text[MeasuredLatency.Prefix.Length..]);

        if (text.StartsWith(LogNormal, StringComparison.Ordinal))
        {
            return text[LogNormal.Length..].Split(',') is [var median, var sigma]
                && NumberText.ReadMilliseconds(median) is { } middle && NumberText.Read(sigma) is { } spread
                    ? new LogNormalLatency(middle, spread)
                    : null;
        }

        if (NumberText.ReadMilliseconds(text) is { } constant)
            return new UniformLatency(constant, constant);

        return WindowText.Read(text) is { } window ? new UniformLatency(window.From, window.To) : null;
    }

    /// <summary>Returns the text for a latency. A custom matrix has no text of its own and is written as <c>regions</c>.</summary>
    public static string Write(LatencyOptions latency) => latency switch
    {
        UniformLatency uniform => WindowText.Write(new TimeWindow(uniform.Min, uniform.Max)),
        LogNormalLatency normal => $"{LogNormal}{NumberText.Write(normal.Median.TotalMilliseconds)},{NumberText.Write(normal.Sigma)}",
        MeasuredLatency measured => MeasuredLatency.Prefix + measured.Path,
        _ => Regions,
    };

    public static bool IsAllowed(LatencyOptions latency) => latency switch
    {
        UniformLatency uniform => uniform.Min <= uniform.Max
            && Bounds.ContainsMilliseconds(uniform.Min) && Bounds.ContainsMilliseconds(uniform.Max),
        LogNormalLatency normal => Medians.ContainsMilliseconds(normal.Median) && Sigmas.Contains(normal.Sigma),
        RegionLatency regions => regions.Regions.Count is >= 1 and <= 64
            && regions.Milliseconds.Count == regions.Regions.Count
            && regions.Milliseconds.All(row => row.Count == regions.Regions.Count && row.All(Bounds.Contains)),
        _ => latency is MeasuredLatency,
    };
}
