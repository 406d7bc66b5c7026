using HyperToken.Overlay.Loss;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Loss;

public sealed class ProbeSeriesTests
{
    private const int Unanswered = -1;

    [Theory]
    [InlineData(0, 900, 40, 42, 41, 40, 60, 40, 41, 40, 40)]
    [InlineData(2, 40, 40, 280, 41, 40, Unanswered, 40, 41, 40, 40)]
    [InlineData(1, 400, 400, 410, 900, 400, 400, 400, 405, 400, 400)]
    public void A_probe_should_count_as_lost_if_it_alone_is_late_by_a_retransmission(int lost, params int[] milliseconds) =>
        Assert.Equal(lost, Run(milliseconds).CountLost());

    [Theory]
    [InlineData(40, 40, 90, 160, 250, 380, 300, 150, 60, 40)]
    [InlineData(40, 40, 40, 40, 40, 500, 500, 500, 500, 500)]
    [InlineData(40, 40, 40, 40, 40, 40, 40, 40, Unanswered, Unanswered)]
    [InlineData(40, 40, Unanswered, Unanswered, Unanswered)]
    [InlineData(Unanswered)]
    public void A_queue_or_a_crash_should_show_nothing(params int[] milliseconds) => Assert.Null(Run(milliseconds).CountLost());

    private static ProbeSeries Run(int[] milliseconds)
    {
        var series = new ProbeSeries(Ids.Peer(1));
        foreach (var roundTrip in milliseconds)
        {
            Assert.False(series.HasEnded);
            series.OnSent(number: 1, Instant.Zero);
            if (roundTrip == Unanswered)
                series.OnTimedOut();
            else
                series.OnAnswered(Instant.Zero + TimeSpan.FromMilliseconds(roundTrip));
        }

        Assert.True(series.HasEnded);
        return series;
    }
}
