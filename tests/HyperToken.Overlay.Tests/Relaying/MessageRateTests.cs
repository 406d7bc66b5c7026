using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

public sealed class MessageRateTests
{
    private readonly MessageRate _rate = new(3, TimeSpan.FromSeconds(1));

    [Fact]
    public void The_limit_applies_to_any_window_and_refused_messages_do_not_count()
    {
        bool[] admitted = [.. new[] { 0, 0, 500, 600, 999, 1000, 1001, 1499, 1500, 1501 }.Select(At)];

        Assert.Equal([true, true, true, false, false, true, true, false, true, false], admitted);
    }

    [Fact]
    public void After_a_pause_as_many_messages_may_come_at_once_as_the_limit_has_allowed_meanwhile()
    {
        _rate.NotePause(Instant.Zero, new Instant(2_500_000));

        Assert.Equal(9, Enumerable.Repeat(2500, 20).Count(At));
    }

    [Fact]
    public void A_pause_cannot_be_saved_for_later()
    {
        _rate.NotePause(Instant.Zero, new Instant(2_500_000));

        Assert.Equal(3, Enumerable.Repeat(5000, 20).Count(At));
    }

    private bool At(int milliseconds) => _rate.Admit(new Instant(milliseconds * 1000L));
}
