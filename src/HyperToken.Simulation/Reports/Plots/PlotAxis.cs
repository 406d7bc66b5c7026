using System.Globalization;
using OxyPlot;
using OxyPlot.Axes;

namespace HyperToken.Simulation.Reports.Plots;

/// <summary>An axis of a plot.</summary>
/// <param name="Title">The title with the unit.</param>
/// <param name="Min">The start of the axis.</param>
/// <param name="Max">The end of the axis.</param>
internal sealed record PlotAxis(string Title, double Min, double Max)
{
    /// <summary>Whether the axis is logarithmic.</summary>
    public bool IsLogarithmic { get; init; }

    /// <summary>The number format of the labels.</summary>
    public string Format { get; init; } = "#,0.######";

    /// <summary>Creates a logarithmic axis for some values, with a margin for the outermost markers.</summary>
    public static PlotAxis Logarithmic(string title, IReadOnlyCollection<double> values)
    {
        // The margin is a factor. Nearly equal values get a large one, so that the axis still has several labels.
        var margin = values.Max() > values.Min() * 1.5 ? 1.25 : 4;
        return new PlotAxis(title, values.Min() / margin, values.Max() * margin) { IsLogarithmic = true };
    }

    /// <summary>Creates an axis from 0 to slightly above the largest value.</summary>
    public static PlotAxis FromZero(string title, IReadOnlyCollection<double> values) => new(title, 0, Math.Max(1, values.Max() * 1.08));

    /// <summary>Creates an axis for some values, with a margin for the outermost markers. A wide range makes it logarithmic.</summary>
    public static PlotAxis Around(string title, IReadOnlyCollection<double> values)
    {
        if (values.Min() > 0 && values.Max() / values.Min() > 30)
            return Logarithmic(title, values);

        var margin = values.Max() > values.Min() ? 0.05 * (values.Max() - values.Min()) : 1;
        return new PlotAxis(title, values.Min() - margin, values.Max() + margin);
    }

    /// <summary>Creates an axis that starts at 0, or a logarithmic one if the smallest values would otherwise look like 0.</summary>
    public static PlotAxis FromZeroOrLogarithmic(string title, IReadOnlyCollection<double> values) =>
        values.Min() > 0 && values.Max() / values.Min() > 30 ? Logarithmic(title, values) : FromZero(title, values);

    public Axis At(AxisPosition position)
    {
        Axis axis = IsLogarithmic ? new DecadeAxis { PowerPadding = false } : new LinearAxis();
        axis.Position = position;
        axis.Title = Title;
        axis.Minimum = Min;
        axis.Maximum = Max;
        axis.LabelFormatter = value => value.ToString(Format, CultureInfo.InvariantCulture);
        axis.TitleFontSize = 14;
        axis.AxisTitleDistance = 12;
        axis.MajorGridlineStyle = LineStyle.Solid;
        axis.MajorGridlineColor = PlotColors.Grid;
        axis.TicklineColor = PlotColors.Axis;
        axis.AxislineColor = PlotColors.Axis;
        axis.MinorTickSize = IsLogarithmic ? 3 : 0;
        return axis;
    }
}

/// <summary>A logarithmic axis with grid lines at 1, 2, 5 and their decades, or only at the decades if there are many.</summary>
internal sealed class DecadeAxis : LogarithmicAxis
{
    private const double FewDecades = 3.5;
    private static readonly double[] Round = [1, 2, 5];
    private static readonly double[] Each = [1, 2, 3, 4, 5, 6, 7, 8, 9];

    public override void GetTickValues(
        out IList<double> majorLabelValues, out IList<double> majorTickValues, out IList<double> minorTickValues)
    {
        var decades = Math.Log10(ActualMaximum / ActualMinimum);
        majorTickValues = Multiples(decades <= FewDecades ? Round : [1]);
        majorLabelValues = majorTickValues;
        minorTickValues = Multiples(Each);
    }

    private List<double> Multiples(double[] steps)
    {
        var values = new List<double>();
        for (var power = (int)Math.Floor(Math.Log10(ActualMinimum)); power <= Math.Ceiling(Math.Log10(ActualMaximum)); power++)
            values.AddRange(
                steps.Select(step => step * Math.Pow(10, power)).Where(value => value >= ActualMinimum && value <= ActualMaximum));

        return values;
    }
}
