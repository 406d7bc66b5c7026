using HyperToken.Overlay;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

public sealed class ClientKeepAliveTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);
    private static readonly Instant Start = new(1_000_000);
    private readonly ClientKeepAlive _pulse = new(Interval, Start);

    [Fact]
    public void Who_is_silent_should_be_asked_once_and_given_up_when_no_answer_comes()
    {
        Assert.False(_pulse.ShouldPing(Start + 0.9 * Interval));
        Assert.True(_pulse.ShouldPing(Start + Interval));
        Assert.False(_pulse.ShouldPing(Start + 1.5 * Interval));
        Assert.False(_pulse.HasTimedOut(Start + 1.9 * Interval));
        Assert.True(_pulse.HasTimedOut(Start + 2 * Interval));
    }

    [Fact]
    public void Who_answers_should_stay_and_be_asked_again()
    {
        for (var asked = Start + Interval; asked < Start + 10 * Interval; asked += 1.5 * Interval)
        {
            Assert.True(_pulse.ShouldPing(asked));
            _pulse.RecordActivity();
            Assert.False(_pulse.ShouldPing(asked + 0.5 * Interval));
            Assert.False(_pulse.HasTimedOut(asked + 1.4 * Interval));
        }
    }
}
