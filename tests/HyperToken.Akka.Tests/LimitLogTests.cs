using Akka.Event;
using HyperToken.Common;

namespace HyperToken.Tests;

/// <summary>A peer logs the limits that it reaches, without flooding the log.</summary>
public sealed class LimitLogTests : LiveTestKit
{
    [Fact]
    public void A_limit_should_be_warned_of_at_most_once_a_minute()
    {
        var clock = new Clock();
        var limits = new LimitLog(Logging.GetLogger(Sys, this), clock);

        EventFilter.Warning(start: "one takes effect: some wait").Expect(1, () =>
        {
            limits.WarnOfLimit("one", "some wait");
            clock.Now += TimeSpan.FromSeconds(59);
            limits.WarnOfLimit("one", "some wait");
        });
        EventFilter.Warning(start: "one takes effect").Expect(1, () =>
        {
            clock.Now += TimeSpan.FromSeconds(1);
            limits.WarnOfLimit("one", "some wait");
        });
    }

    [Fact]
    public void Each_limit_should_be_warned_of()
    {
        var limits = new LimitLog(Logging.GetLogger(Sys, this), new Clock());

        EventFilter.Warning(contains: "takes effect").Expect(2, () =>
        {
            limits.WarnOfLimit("one", "some wait");
            limits.WarnOfLimit("two", "some wait");
        });
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
