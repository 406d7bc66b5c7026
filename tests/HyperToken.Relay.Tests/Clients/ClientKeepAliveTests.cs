using HyperToken.Overlay;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

public sealed class ClientKeepAliveTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);
    private static readonly Instant Start = new(1_000_000);
    private readonly ClientKeepAlive _pulse = new(Interval, Start);

    [Fact]
    public void A_silent_client_should_be_pinged_once_and_time_out_without_a_response()
    {
        Assert.False(_pulse.TryStartPing(Start + 0.9 * Interval));
        Assert.True(_pulse.TryStartPing(Start + Interval));
        Assert.False(_pulse.TryStartPing(Start + 1.5 * Interval));
        Assert.False(_pulse.HasTimedOut(Start + 1.9 * Interval));
        Assert.True(_pulse.HasTimedOut(Start + 2 * Interval));
    }

    [Fact]
    public void A_client_should_not_time_out_while_its_response_waits_behind_the_validator()
    {
        Assert.True(_pulse.TryStartPing(Start + Interval));

        _pulse.IsReaderBusy = true;

        Assert.False(_pulse.TryStartPing(Start + 3 * Interval));
        Assert.False(_pulse.HasTimedOut(Start + 3 * Interval));
    }

    [Fact]
    public void A_client_that_responds_should_stay_connected_and_be_pinged_again()
    {
        for (var asked = Start + Interval; asked < Start + 10 * Interval; asked += 1.5 * Interval)
        {
            Assert.True(_pulse.TryStartPing(asked));
            _pulse.RecordActivity();
            Assert.False(_pulse.TryStartPing(asked + 0.5 * Interval));
            Assert.False(_pulse.HasTimedOut(asked + 1.4 * Interval));
        }
    }
}
