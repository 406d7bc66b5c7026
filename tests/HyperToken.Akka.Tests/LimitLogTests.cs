using Akka.Event;
using HyperToken.Common;

namespace HyperToken.Tests;

/// <summary>A peer logs the limits that it reaches, without flooding the log.</summary>
public sealed class LimitLogTests
{
    private readonly Clock _clock = new();
    private readonly Warnings _warnings = new();
    private readonly LimitLog _limits;

    public LimitLogTests() => _limits = new LimitLog(_warnings, _clock);

    [Fact]
    public void A_limit_should_be_warned_of_at_most_once_a_minute()
    {
        _limits.WarnOfLimit("one", "first");
        _clock.Now += TimeSpan.FromSeconds(59);
        _limits.WarnOfLimit("one", "second");
        _clock.Now += TimeSpan.FromSeconds(1);
        _limits.WarnOfLimit("one", "third");

        Assert.Equal(["one takes effect: first", "one takes effect: third"], _warnings.Texts);
    }

    [Fact]
    public void Each_limit_should_be_warned_of()
    {
        _limits.WarnOfLimit("one", "some wait");
        _limits.WarnOfLimit("two", "some wait");

        Assert.Equal(["one takes effect: some wait", "two takes effect: some wait"], _warnings.Texts);
    }

    private sealed class Warnings() : LoggingAdapterBase(SemanticLogMessageFormatter.Instance)
    {
        public List<string?> Texts { get; } = [];

        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => false;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => false;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => Texts.Add(message.ToString());
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
