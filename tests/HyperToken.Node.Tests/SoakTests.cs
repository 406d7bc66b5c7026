using HyperToken.Node.Soak;

namespace HyperToken.Node.Tests;

public sealed class SoakTests
{
    private static readonly SoakMetric Figure = new("things", static sample => sample.HeapMiB, Slack: 5);

    [Theory]
    [InlineData(100, 100, true)]
    [InlineData(100, 109, true)]
    [InlineData(100, 112, false)]
    [InlineData(0, 5, true)]
    [InlineData(0, 6, false)]
    [InlineData(200, 20, true)]
    public void A_figure_is_flat_if_it_has_hardly_grown_from_the_first_third_to_the_last(double first, double last, bool isFlat)
    {
        // A single peak is not growth.
        var course = new SoakSeries(Figure, [first, first, 1000, 500, 500, 500, last, 1000, last]);

        Assert.Equal(isFlat, course.IsFlat);
        Assert.Contains(isFlat ? "flat" : "GROWS", course.ToString(), StringComparison.Ordinal);
    }
}
