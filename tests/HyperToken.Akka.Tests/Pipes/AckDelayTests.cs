using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Transport;
using Microsoft.Extensions.Time.Testing;

namespace HyperToken.Tests.Pipes;

public sealed class AckDelayTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly AckDelay _delay;
    private int _wakes;

    public AckDelayTests() => _delay = new AckDelay(() => _wakes++, _time);

    public void Dispose() => _delay.Dispose();

    [Fact]
    public void A_quiet_link_should_acknowledge_at_once()
    {
        _delay.OnQueued(isFirst: true, Instant.Zero);
        _delay.OnQueued(isFirst: true, Instant.Zero + TimeSpan.FromSeconds(1));

        Assert.Equal(2, _wakes);
    }

    [Fact]
    public void A_busy_link_should_acknowledge_after_a_moment()
    {
        Hold();
        _time.Advance(TimeSpan.FromMilliseconds(40));

        Assert.Equal(2, _wakes);
    }

    [Fact]
    public void A_busy_link_should_acknowledge_before_the_sender_has_to_wait()
    {
        Hold();
        for (var i = 1; i < AckPolicy.MaxDelayed; i++)
            _delay.OnQueued(isFirst: false, Instant.Zero);

        Assert.Equal(2, _wakes);
    }

    [Fact]
    public void The_writer_should_be_woken_only_once_because_two_would_mix_their_bytes()
    {
        Hold();
        _delay.Release();
        _delay.OnQueued(isFirst: false, Instant.Zero);
        _delay.Release();
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(2, _wakes);
    }

    private void Hold()
    {
        _delay.OnQueued(isFirst: true, Instant.Zero);
        _delay.OnQueued(isFirst: true, Instant.Zero);
        Assert.Equal(1, _wakes);
    }
}
