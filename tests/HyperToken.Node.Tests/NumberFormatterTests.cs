using System.Diagnostics;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;
using HyperToken.Node.Up.Events;

namespace HyperToken.Node.Tests;

public sealed class NumberFormatterTests
{
    [Theory]
    [InlineData(1, 1, 1, 1)]
    [InlineData(2, 1, 2, 2)]
    [InlineData(100, 50, 99, 100)]
    [InlineData(199, 100, 198, 199)]
    public void Percentiles_should_be_by_nearest_rank(int count, double p50, double p99, double max)
    {
        var latency = Latency.Of([.. Enumerable.Range(1, count).Select(i => (double)i)]);

        Assert.Equal(new Latency(p50, p99, max), latency);
    }

    [Fact]
    public void Without_measurements_a_latency_should_be_unknown_not_zero() =>
        Assert.Equal(new Latency(null, null, null), Latency.Of([]));

    [Fact]
    public void Min_avg_and_max_should_be_over_all_values()
    {
        Assert.Equal(new MinAvgMax(1, 3, 6), MinAvgMax.Of([2, 1, 6]));
        Assert.Equal(new MinAvgMax(0, 0, 0), MinAvgMax.Of([]));
    }

    [Theory]
    [InlineData(1, "100 %")]
    [InlineData(0.999999, "99.99 %")]
    [InlineData(0.57, "57 %")]
    [InlineData(0.5, "50 %")]
    [InlineData(0, "0 %")]
    public void A_rate_below_100_percent_should_never_be_rounded_up_to_it(double share, string text) =>
        Assert.Equal(text, NumberFormatter.Percent(share));

    [Fact]
    public void Figures_that_nothing_was_measured_for_should_read_as_a_dash()
    {
        Assert.Equal(
            "summary: – (nothing was broadcast)", Assert.Single(SummaryEvent.Of(BroadcastStatistics.Of(new BroadcastTotals())).ToLines()));
        Assert.Equal("–", Latency.Of([]).ToString());
    }

    [Fact]
    public void Totals_should_divide_by_what_was_expected()
    {
        var totals = new BroadcastTotals();
        totals.OnStarted();
        totals.OnStarted();
        totals.OnEnded(Broadcast(delivered: 2, expected: 2, copies: 5));
        totals.OnEnded(Broadcast(delivered: 1, expected: 2, copies: 1));

        Assert.Equal(2, totals.Broadcasts);
        Assert.Equal(0.75, totals.DeliveryRate);
        Assert.Equal(1.5, totals.CopiesPerPeer);
        Assert.True(totals.DeliveriesPerSecond > 0);
    }

    [Fact]
    public void A_line_that_could_not_be_published_should_not_count_as_a_broadcast()
    {
        var totals = new BroadcastTotals();
        totals.OnStarted();
        totals.OnEnded(null);

        Assert.Equal(0, totals.Broadcasts);
        Assert.Equal(1, totals.DeliveryRate);
        Assert.Equal(0, totals.CopiesPerPeer);
        Assert.Equal(0, totals.DeliveriesPerSecond);
    }

    private static TrackedBroadcast Broadcast(int delivered, int expected, int copies)
    {
        var broadcast = new TrackedBroadcast(expected);
        for (var i = 0; i < delivered; i++)
            broadcast.RecordDelivery(i);

        for (var i = 0; i < copies; i++)
        {
            broadcast.OnSent();
            broadcast.OnReceived();
        }

        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected);
        return broadcast;
    }
}
