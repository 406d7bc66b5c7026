using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.FlowControl;

public sealed class WaitingPublicationsTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly WaitingPublications<int> _waiting = new(new PublishSettings { MaxWaiting = 2, MaxWait = MaxWait });

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(10, 20, false)]
    [InlineData(11, 20, true)]
    [InlineData(1, 1, true)]
    public void Calls_should_wait_when_most_links_are_full(int full, int links, bool mustWait) =>
        Assert.Equal(mustWait, SendQueuePolicy.AreMostFull(full, links));

    [Fact]
    public void Back_pressure_should_refuse_the_newest_calls_of_a_burst()
    {
        Add(1, 2, 3, 4);
        Assert.True(_waiting.HasRoom);

        Assert.Equal([3, 4], _waiting.SetBackPressured(true));
        Assert.False(_waiting.HasRoom);
        Assert.Equal([1, 2], TakeAll());
    }

    [Fact]
    public void A_call_should_expire_after_its_own_waiting_time()
    {
        _waiting.Add(1, Instant.Zero);
        _waiting.Add(2, Instant.Zero + (MaxWait / 2));

        Assert.False(_waiting.TryExpire(new Instant(_waiting.NextDeadline.Micros - 1), out _));
        Assert.Equal((true, 1), (_waiting.TryExpire(Instant.Zero + MaxWait, out var expired), expired));
        Assert.Equal(Instant.Zero + (MaxWait * 1.5), _waiting.NextDeadline);
    }

    [Fact]
    public void A_call_without_limits_should_come_last_and_never_expire()
    {
        _waiting.AddWithoutLimits(1);
        Assert.Equal(Instant.Never, _waiting.NextDeadline);
        Add(2, 3);

        Assert.Empty(_waiting.SetBackPressured(true));
        Assert.Equal([2, 3, 1], TakeAll());
    }

    [Fact]
    public void The_calls_of_a_pause_should_get_their_whole_time_and_leave_room_for_others()
    {
        _waiting.SetPaused(true, Instant.Zero);
        Add(1, 2, 3);
        Assert.Equal(Instant.Never, _waiting.NextDeadline);

        var resumedAt = Instant.Zero + TimeSpan.FromMinutes(1);
        _waiting.SetPaused(false, resumedAt);

        Assert.Empty(_waiting.SetBackPressured(true));
        Assert.True(_waiting.HasRoom);
        Assert.Equal(resumedAt + MaxWait, _waiting.NextDeadline);
    }

    private void Add(params int[] calls) => Array.ForEach(calls, call => _waiting.Add(call, Instant.Zero));

    private List<int> TakeAll()
    {
        List<int> calls = [];
        for (; _waiting.TryPeek(out var call); _waiting.RemoveNext())
            calls.Add(call);

        return calls;
    }
}
