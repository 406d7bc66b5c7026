using FsCheck.Xunit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast;

public sealed class SeenCacheTests
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);
    private readonly SeenCache _cache = new(Window, 100);

    [Fact]
    public void An_id_should_be_new_once()
    {
        Assert.False(_cache.Contains(Id(1), At(0)));
        Assert.True(_cache.Add(Id(1), At(0)));
        Assert.False(_cache.Add(Id(1), At(1)));
        Assert.True(_cache.Contains(Id(1), At(1)));
        Assert.Equal(1, _cache.Count);
    }

    [Fact]
    public void An_id_that_makes_room_after_its_window_should_not_count_as_forgotten_early()
    {
        for (var i = 0; i <= 200; i++)
            _cache.Add(Id(i), At(i));

        Assert.False(_cache.Contains(Id(99), At(200)));
        Assert.Equal(0, _cache.ForgottenEarly);
    }

    [Fact]
    public void A_host_whose_time_begins_late_should_get_the_whole_window()
    {
        _cache.Add(Id(1), At(1_000_000));
        Assert.True(_cache.Contains(Id(1), At(1_000_010)));
    }

    [Fact]
    public void A_full_cache_should_forget_the_oldest_and_count_them()
    {
        for (var i = 0; i < 200; i++)
            _cache.Add(Id(i), At(1));

        Assert.Equal(0, _cache.ForgottenEarly);
        Assert.Equal(200, _cache.Count);

        _cache.Add(Id(200), At(2));
        Assert.Equal(100, _cache.ForgottenEarly);
        Assert.Equal(101, _cache.Count);
        Assert.False(_cache.Contains(Id(99), At(2)));
        Assert.True(_cache.Contains(Id(100), At(2)));
    }

    [Fact]
    public void Memory_should_be_bounded_whatever_arrives()
    {
        for (var i = 0; i < 10_000; i++)
        {
            _cache.Add(Id(i), At(i / 1000));
            Assert.InRange(_cache.Count, 1, 200);
        }
    }

    [Property(Replay = FixedSeed.Replay, MaxTest = 100, EndSize = 200)]
    public void An_id_should_stay_for_any_time_while_there_is_room(byte[] pauses)
    {
        var cache = new SeenCache(Window, 100);
        var now = At(0);
        for (var i = 0; i < pauses.Length; i++)
        {
            now += TimeSpan.FromMilliseconds(100 * pauses[i]);
            Assert.Equal(i < 40, cache.Add(Id(i % 40), now));
        }

        Assert.Equal(0, cache.ForgottenEarly);
    }

    [Fact]
    public void A_cache_without_window_or_capacity_should_be_refused()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => new SeenCache(TimeSpan.Zero, 1));
        Assert.Throws<ArgumentOutOfRangeException>(() => new SeenCache(Window, 0));
    }

    private static MessageId Id(int number) => MessageId.Of(Ids.Zero, 1, (ulong)number);

    private static Instant At(int seconds) => new(seconds * 1_000_000L);
}
