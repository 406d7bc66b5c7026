using System.Globalization;
using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Legends;
using OxyPlot.Series;

namespace HyperToken.Simulation.Reports.Plots;

/// <summary>A line chart. OxyPlot draws it as SVG without using any installed font.</summary>
internal sealed class LinePlot
{
    private const int Width = 860;
    private const int Height = 520;

    private static readonly LineStyle[] Styles = [LineStyle.Solid, LineStyle.Dash, LineStyle.Dot, LineStyle.LongDashDot];

    private readonly PlotModel _model;

    /// <param name="title">The title.</param>
    /// <param name="subtitle">A line that explains how the figures were counted.</param>
    public LinePlot(string title, string subtitle)
    {
        _model = new PlotModel
        {
            Title = title,
            Subtitle = subtitle,
            TitleHorizontalAlignment = TitleHorizontalAlignment.CenteredWithinPlotArea,
            TitleFontSize = 19,
            SubtitleFontSize = 12.5,
            TitlePadding = 12,
            Padding = new OxyThickness(16, 12, 28, 14),
            Background = OxyColors.White,
            TextColor = PlotColors.Text,
            PlotAreaBorderColor = PlotColors.Axis,
            DefaultFont = "Helvetica, Arial, sans-serif",
            DefaultFontSize = 13,
            Culture = CultureInfo.InvariantCulture,
        };
        _model.Legends.Add(new Legend
        {
            LegendPlacement = LegendPlacement.Outside,
            LegendPosition = LegendPosition.BottomCenter,
            LegendOrientation = LegendOrientation.Horizontal,
            LegendFontSize = 13,
            LegendItemSpacing = 28,
            LegendMargin = 10,
        });
    }

    public LinePlot Axes(PlotAxis horizontal, PlotAxis vertical)
    {
        _model.Axes.Add(horizontal.At(AxisPosition.Bottom));
        _model.Axes.Add(vertical.At(AxisPosition.Left));
        return this;
    }

    /// <param name="series">The line to add.</param>
    /// <param name="markers">Whether to mark its points, which is useful for few measurements.</param>
    public LinePlot Add(PlotSeries series, bool markers)
    {
        var color = PlotColors.Of(series.Color);

        // Each time the colours repeat, the next style keeps the lines distinguishable.
        var style = Styles[(series.Style + (series.Color / PlotColors.Count)) % Styles.Length];
        foreach (var point in series.Points)
        {
            if (point.Range is { } range && range.Max > range.Min)
                _model.Series.Add(Line(color, thickness: 1.2, [new DataPoint(point.X, range.Min), new DataPoint(point.X, range.Max)]));
        }

        var line = Line(color, thickness: 2.4, series.Points.Select(point => new DataPoint(point.X, point.Y)));
        line.Title = series.Name;
        line.LineStyle = style;
        if (markers)
        {
            line.MarkerType = MarkerType.Circle;
            line.MarkerSize = 4.5;
            line.MarkerFill = color;
            line.MarkerStroke = OxyColors.White;
            line.MarkerStrokeThickness = 1;
        }

        _model.Series.Add(line);
        return this;
    }

    public string ToSvg() => new SvgExporter
    {
        Width = Width,
        Height = Height,
        UseVerticalTextAlignmentWorkaround = true,
        TextMeasurer = new TextSize(Width, Height),
    }.ExportToString(_model);

    public byte[] ToPdf()
    {
        using var pdf = new MemoryStream();
#pragma warning disable CS0618 // Its successor needs native libraries and installed fonts.
        PdfExporter.Export(_model, pdf, Width, Height);
#pragma warning restore CS0618
        return pdf.ToArray();
    }

    private static LineSeries Line(OxyColor color, double thickness, IEnumerable<DataPoint> points)
    {
        var line = new LineSeries { Color = color, StrokeThickness = thickness };
        line.Points.AddRange(points);
        return line;
    }
}

/// <summary>
/// Measures text with OxyPlot's built-in font. That font returns points although the drawing uses pixels, and the viewer's font
/// may be wider by a sixth. Correct for both, so that texts do not overlap.
/// </summary>
internal sealed class TextSize(double width, double height) : PdfRenderContext(width, height, OxyColors.White)
{
    private const double PixelsPerPoint = 96.0 / 72;
    private const double WiderFonts = 1.17;

    public override OxySize MeasureText(string text, string fontFamily, double fontSize, double fontWeight)
    {
        var points = base.MeasureText(text, fontFamily, fontSize, fontWeight);
        return new OxySize(points.Width * PixelsPerPoint * WiderFonts, points.Height * PixelsPerPoint);
    }
}

/// <summary>A line in a plot.</summary>
/// <param name="Name">The name in the legend.</param>
/// <param name="Points">The points from left to right.</param>
internal sealed record PlotSeries(string Name, IReadOnlyList<PlotPoint> Points)
{
    /// <summary>The number of its colour.</summary>
    public int Color { get; init; }

    /// <summary>The number of its style: solid, dashed and so on.</summary>
    public int Style { get; init; }
}

/// <summary>A point of a line.</summary>
/// <param name="X">The position on the horizontal axis.</param>
/// <param name="Y">The position on the vertical axis.</param>
internal sealed record PlotPoint(double X, double Y)
{
    /// <summary>The lowest and highest value at this point, drawn as a vertical bar, or null.</summary>
    public (double Min, double Max)? Range { get; init; }
}

/// <summary>The colours of plots. The colours of lines are distinguishable for colour-blind readers (Okabe and Ito).</summary>
internal static class PlotColors
{
    public static readonly OxyColor Text = OxyColor.FromRgb(0x33, 0x33, 0x33);
    public static readonly OxyColor Grid = OxyColor.FromRgb(0xE2, 0xE2, 0xE2);
    public static readonly OxyColor Axis = OxyColor.FromRgb(0x99, 0x99, 0x99);

    private static readonly OxyColor[] Lines =
    [
        OxyColor.FromRgb(0x00, 0x72, 0xB2),
        OxyColor.FromRgb(0xD5, 0x5E, 0x00),
        OxyColor.FromRgb(0x00, 0x9E, 0x73),
        OxyColor.FromRgb(0xCC, 0x79, 0xA7),
        OxyColor.FromRgb(0xE6, 0x9F, 0x00),
        OxyColor.FromRgb(0x56, 0xB4, 0xE9),
        OxyColor.FromRgb(0x66, 0x66, 0x66),
    ];

    /// <summary>The number of colours before they repeat.</summary>
    public static int Count => Lines.Length;

    public static OxyColor Of(int series) => Lines[series % Lines.Length];
}
