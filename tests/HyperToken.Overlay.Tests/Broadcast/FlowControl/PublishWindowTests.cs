using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Tests.Broadcast.FlowControl;

public sealed class PublishWindowTests
{
    private readonly PublishWindow _window = new();
    private Instant _now = new(1_000_000);

    [Fact]
    public void It_should_double_with_each_round_trip_while_answers_are_prompt_and_the_publisher_needs_it()
    {
        var size = _window.Size;
        Acknowledge(size, millis: 20, underWay: size);

        Assert.Equal(2 * size, _window.Size);
    }

    [Fact]
    public void It_should_not_grow_for_a_publisher_that_does_not_use_it()
    {
        var size = _window.Size;
        Acknowledge(1000, millis: 20, underWay: size / 2);

        Assert.Equal(size, _window.Size);
    }

    [Fact]
    public void Late_answers_should_shrink_it_by_half_at_most_with_each_round_trip()
    {
        Acknowledge(100, millis: 20, underWay: 1000);
        var size = _window.Size;
        var publishedAt = _now;
        _now += TimeSpan.FromSeconds(3);
        for (var i = 0; i < 100; i++)
            _window.OnAcknowledged(publishedAt, _now, inFlight: 100);

        Assert.Equal(size / 2, _window.Size);
    }

    [Fact]
    public void A_few_messages_at_once_should_always_be_allowed()
    {
        Acknowledge(1, millis: 20, underWay: 1);
        Acknowledge(1000, millis: 5_000, underWay: 16);

        Assert.Equal(4, _window.Size);
    }

    [Fact]
    public void It_should_recover_when_answers_are_prompt_again()
    {
        Acknowledge(1, millis: 20, underWay: 1);
        Acknowledge(100, millis: 5_000, underWay: 16);
        Acknowledge(1000, millis: 20, underWay: 1000);

        Assert.InRange(_window.Size, 40, 50);
    }

    [Fact]
    public void A_constant_high_latency_should_not_count_as_congestion()
    {
        Acknowledge(100, millis: 700, underWay: 1000);

        Assert.True(_window.Size > 16);
    }

    [Fact]
    public void The_window_should_recover_after_a_lasting_rise_in_latency()
    {
        Acknowledge(100, millis: 20, underWay: 1000);
        Acknowledge(500, millis: 700, underWay: 1000);

        Assert.True(_window.Size > 16);
    }

    [Fact]
    public void The_usual_lateness_of_a_busy_machine_should_not_shrink_it()
    {
        Acknowledge(100, millis: 1, underWay: 1000);
        var size = _window.Size;
        Acknowledge(20, millis: 300, underWay: 1000);

        Assert.InRange(_window.Size, size, size + 1);
    }

    /// <summary>Messages that are published one after the other, each as soon as the one before it is acknowledged.</summary>
    private void Acknowledge(int messages, int millis, int underWay)
    {
        for (var i = 0; i < messages; i++)
        {
            var publishedAt = _now;
            _now += TimeSpan.FromMilliseconds(millis);
            _window.OnAcknowledged(publishedAt, _now, underWay);
        }
    }
}
