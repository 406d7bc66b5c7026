using HyperToken.Simulation.Reports;

namespace HyperToken.Simulation.Tests.Reports;

public sealed class LinkSumTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(5.4)]
    [InlineData(20)]
    public void LinksWithin_is_the_inverse_of_P99Of(double links) =>
        Assert.Equal(links, PathLatency.LinksWithin(PathLatency.P99Of(links)), 9);

    [Fact]
    public void Five_links_take_275_ms_on_average_and_410_at_the_99th_percentile()
    {
        Assert.Equal(275, PathLatency.MeanOf(5));
        Assert.InRange(PathLatency.P99Of(5), 409, 411);
    }
}
