using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Tests.Supernode;

public sealed class HeartbeatTimeoutTests
{
    private static readonly PeerId Supernode = PeerId.Derive(1, 1);
    private readonly HeartbeatTimeout _timeout = new(min: TimeSpan.FromSeconds(1), max: TimeSpan.FromMinutes(1));

    [Fact]
    public void A_late_response_should_be_measured_from_the_latest_request_that_timed_out()
    {
        _timeout.OnTimedOut(Supernode, requestedAt: Second(0));
        _timeout.OnTimedOut(Supernode, requestedAt: Second(3600));
        _timeout.OnResponse(Supernode, requestedAt: null, now: Second(3604));

        Assert.Equal(TimeSpan.FromSeconds(5), _timeout.Current);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_supernode_that_recovers_and_steps_down_later_should_not_raise_the_timeout(bool wasAskedAgain)
    {
        _timeout.OnTimedOut(Supernode, requestedAt: Second(0));
        _timeout.OnResponse(Supernode, requestedAt: wasAskedAgain ? Second(3) : null, now: Second(4));
        var before = _timeout.Current;

        _timeout.OnResponse(Supernode, requestedAt: null, now: Second(3600));

        Assert.Equal(before, _timeout.Current);
    }

    private static Instant Second(int number) => Instant.Zero + TimeSpan.FromSeconds(number);
}
