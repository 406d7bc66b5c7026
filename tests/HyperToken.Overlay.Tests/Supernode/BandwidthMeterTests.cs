using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Tests.Supernode;

public sealed class BandwidthMeterTests
{
    private const int Backlog = 1_000_000;
    private readonly BandwidthMeter _meter = new();
    private readonly long[] _sent = new long[10];
    private Instant _now;

    [Fact]
    public void Little_traffic_should_say_nothing() => Assert.Null(Run(seconds: 60, _ => (Rate: 100, Queued: 50)));

    [Fact]
    public void Saturated_links_should_give_the_capacity_for_an_hour()
    {
        Assert.Equal(50_000, Run(seconds: 3, _ => (5_000, Backlog)));
        Assert.Equal(50_000, Run(seconds: 3_599, _ => (10, 0)));
        Assert.Null(Run(seconds: 1, _ => (10, 0)));
    }

    [Theory]
    [InlineData(4, 5_000)]
    [InlineData(9, 0)]
    [InlineData(2, 500_000)]
    public void Slow_or_dead_receivers_should_not_count_against_the_sender(int receivers, int rate) =>
        Assert.Null(Run(seconds: 10, link => link < receivers ? (rate, Backlog) : (10_000, 0)));

    [Fact]
    public void Sockets_that_accept_bytes_in_bursts_should_give_the_average()
    {
        Run(seconds: 10, _ => (0, Backlog));
        Assert.Equal(60_000, Run(seconds: 1, _ => (60_000, Backlog)));
    }

    [Fact]
    public void The_estimate_should_recover_when_the_throughput_rises_again()
    {
        Run(seconds: 3, _ => (5_000, Backlog));
        Assert.InRange(Run(seconds: 1, _ => (100_000, 0))!.Value, 50_000, 200_000);
        Assert.InRange(Run(seconds: 30, _ => (100_000, 0))!.Value, 950_000, 1_000_000);
    }

    [Theory]
    [InlineData(1f, true)]
    [InlineData(0.78f, false)]
    public void A_slow_supernode_should_go_after_the_grace_period_only_if_most_others_are_better(float ofMost, bool goes)
    {
        var settings = new SupernodeSettings();
        var rule = new StepDownRule(settings);
        var own = new OwnRole(new Contact(PeerId.Derive(1, 0))) { Score = 0.73f, HasSlowUplink = true };
        float[] others = [1, ofMost, ofMost, 0.73f, 0];

        Assert.False(rule.UpdateAndCheckTooSlow(own, others, _now));
        Assert.Equal(goes, rule.UpdateAndCheckTooSlow(own, others, _now + settings.GracePeriod));
    }

    private double? Run(int seconds, Func<int, (int Rate, int Queued)> ofLink)
    {
        for (var second = 0; second < seconds; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            var queues = Enumerable.Range(0, _sent.Length)
                .Select(link => new SendQueue(PeerId.Derive(1, (ulong)link), _sent[link] += ofLink(link).Rate, ofLink(link).Queued));
            _meter.Add(new SendQueuesSampled([.. queues], _now));
        }

        return _meter.CapacityAt(_now);
    }
}
