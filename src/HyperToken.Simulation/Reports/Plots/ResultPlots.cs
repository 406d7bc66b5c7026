using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports.Plots;

/// <summary>Draws the plots of a batch of simulations.</summary>
public static class ResultPlots
{
    /// <summary>The number of steps on the time axis at which latency distributions are averaged.</summary>
    private const int TimeSteps = 250;

    /// <summary>Draws every plot that there are figures for.</summary>
    /// <param name="results">The results. Partial ones are left out.</param>
    /// <returns>The file names with their SVG content.</returns>
    public static IReadOnlyList<KeyValuePair<string, string>> Draw(IReadOnlyList<SimulationResult> results) =>
        [.. Plots(results).Select(plot => KeyValuePair.Create($"{plot.Name}.svg", plot.Plot.ToSvg()))];

    /// <summary>Draws the same plots as PDF files, for papers.</summary>
    /// <param name="results">The results. Partial ones are left out.</param>
    /// <returns>The file names with their content.</returns>
    public static IReadOnlyList<KeyValuePair<string, byte[]>> DrawPdf(IReadOnlyList<SimulationResult> results) =>
        [.. Plots(results).Select(plot => KeyValuePair.Create($"{plot.Name}.pdf", plot.Plot.ToPdf()))];

    private static IEnumerable<(string Name, LinePlot Plot)> Plots(IReadOnlyList<SimulationResult> results)
    {
        ArgumentNullException.ThrowIfNull(results);
        var complete = results.Where(result => !result.IsPartial).ToList();
        (string Name, LinePlot? Plot)[] plots =
        [
            ("connections", Connections(complete)),
            ("messages", Messages(complete)),
            ("latency", Latency(complete)),
            ("delivery", Delivery(complete)),
            ("goodput", Goodput(complete)),
            ("copies", Copies(complete)),
        ];
        return plots.Where(plot => plot.Plot is not null).Select(plot => (plot.Name, plot.Plot!));
    }

    private static LinePlot? Connections(IReadOnlyList<SimulationResult> results) => Figure(
        results,
        "Connections per peer",
        "open links at the end: average, with a bar from the lowest to the highest value",
        result => result.Connections.Avg,
        values => PlotAxis.FromZeroOrLogarithmic("connections", values),
        result => (result.Connections.Min, result.Connections.Max));

    private static LinePlot? Messages(IReadOnlyList<SimulationResult> results) => Figure(
        results,
        "Messages per peer and broadcast",
        "payload and control frames sent, including lost ones",
        result => result.MessagesPerPeer,
        values => PlotAxis.FromZeroOrLogarithmic("frames", values));

    private static LinePlot? Delivery(IReadOnlyList<SimulationResult> results) => Figure(
        results,
        "Delivery",
        "share of the expected peers that were reached",
        result => result.DeliveryRate * 100,
        values => PercentAxis(values.Min()));

    private static LinePlot? Goodput(IReadOnlyList<SimulationResult> results) => Figure(
        results,
        "Goodput",
        "share of the limited lines that carries new payload",
        result => result.Load?.Goodput * 100,
        _ => PercentAxis(least: 0));

    private static LinePlot? Copies(IReadOnlyList<SimulationResult> results) => Figure(
        results,
        "Copies on limited lines",
        "payloads received per peer and broadcast",
        result => result.Load?.Goodput is null ? null : result.CopiesPerPeer,
        values => PlotAxis.FromZeroOrLogarithmic("copies", values));

    /// <summary>Draws one distribution for each point of the other plots.</summary>
    private static LinePlot? Latency(IReadOnlyList<SimulationResult> results)
    {
        var data = new PlotData([.. results.Where(result => result.LatencyCdf is { Count: > 0 })]);
        if (data.Lines.Count == 0)
            return null;

        var longest = data.Lines.SelectMany(line => line.Points)
            .SelectMany(point => point)
            .Max(result => result.LatencyCdf![^1].Milliseconds);
        var plot = new LinePlot(
            "Latency of delivery",
            $"share of the expected peers reached within a time, from publishing to the first copy{AveragingNote(data)}")
            .Axes(new PlotAxis("milliseconds", 0, longest * 1.04), new PlotAxis("peers reached, %", 0, 102));
        foreach (var (number, line) in data.Lines.Index())
        {
            foreach (var (place, point) in line.Points.Index())
            {
                // The colour identifies the line, as in the other plots. If there is only one line, it identifies the point instead.
                var (color, style) = data.Lines.Count > 1 ? (number, place) : (place, 0);
                plot.Add(
                    new PlotSeries($"{line.Name}, {data.NameOf(point)}", Average([.. point], longest)) { Color = color, Style = style },
                    markers: false);
            }
        }

        return plot;
    }

    private static LinePlot? Figure(
        IReadOnlyList<SimulationResult> results,
        string title,
        string subtitle,
        Func<SimulationResult, double?> figure,
        Func<IReadOnlyCollection<double>, PlotAxis> axis,
        Func<SimulationResult, (double Min, double Max)>? range = null)
    {
        var measured = results.Where(result => figure(result) is not null).ToList();
        if (measured.Count == 0)
            return null;

        range ??= result => (figure(result)!.Value, figure(result)!.Value);
        var data = new PlotData(measured);
        var plot = new LinePlot(title, subtitle + AveragingNote(data)).Axes(
            data.Axis(), axis([.. measured.SelectMany(result => (double[])[range(result).Min, figure(result)!.Value, range(result).Max])]));
        foreach (var (number, line) in data.Lines.Index())
            plot.Add(new PlotSeries(line.Name, [.. line.Points.Select(Point)]) { Color = number }, markers: true);

        return plot;

        PlotPoint Point(IGrouping<double, SimulationResult> point) =>
            new(point.Key, point.Average(result => figure(result)!.Value))
            {
                Range = (point.Min(result => range(result).Min), point.Max(result => range(result).Max)),
            };
    }

    private static string AveragingNote(PlotData data) => data.HasMultipleRandomSeeds ? "; random seeds averaged" : "";

    /// <summary>Averages distributions of runs that differ by their random seed.</summary>
    private static List<PlotPoint> Average(IReadOnlyList<SimulationResult> seeds, double longest)
    {
        if (seeds is [var only])
            return
            [
                new PlotPoint(only.LatencyCdf![0].Milliseconds, 0),
                .. only.LatencyCdf.Select(point => new PlotPoint(point.Milliseconds, point.Share * 100)),
            ];

        var last = seeds.Max(seed => seed.LatencyCdf![^1].Milliseconds);
        return
        [
            .. Enumerable.Range(0, TimeSteps + 1)
                .Select(step => step * longest / TimeSteps)
                .TakeWhile(time => time <= last + (longest / TimeSteps))
                .Select(time => new PlotPoint(time, 100 * seeds.Average(seed => ShareWithin(seed.LatencyCdf!, time)))),
        ];
    }

    private static double ShareWithin(IReadOnlyList<LatencyPoint> distribution, double time)
    {
        var next = distribution.TakeWhile(point => point.Milliseconds <= time).Count();
        if (next == 0 || next == distribution.Count)
            return next == 0 ? 0 : distribution[^1].Share;

        var before = distribution[next - 1];
        var after = distribution[next];
        return before.Share + ((after.Share - before.Share) * (time - before.Milliseconds) / (after.Milliseconds - before.Milliseconds));
    }

    /// <summary>
    /// Creates an axis from just below the lowest value to 100 %, or from 0 if that value is low. A margin keeps points at 100 fully
    /// visible.
    /// </summary>
    private static PlotAxis PercentAxis(double least)
    {
        var shown = Math.Max(0.1, (100 - least) * 1.25);
        return shown > 60 ? new PlotAxis("%", 0, 102) : new PlotAxis("%", 100 - shown, 100 + (shown * 0.08));
    }
}
