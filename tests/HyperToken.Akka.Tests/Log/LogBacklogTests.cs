using HyperToken.Log;

namespace HyperToken.Tests.Log;

public sealed class LogBacklogTests
{
    [Fact]
    public void A_slow_disk_should_hold_back_the_publisher_before_anything_is_dropped_and_wake_it_once()
    {
        var wakeUps = 0;
        var backlog = new LogBacklog(() => wakeUps++);
        backlog.Add(40 << 20);
        Assert.Equal((false, false), (backlog.MayPublish(), backlog.IsFull));

        backlog.Add(40 << 20);
        backlog.Add(1);
        Assert.True(backlog.IsFull);

        backlog.Remove(40 << 20);
        Assert.Equal(0, wakeUps);

        backlog.Remove(40 << 20);
        backlog.Remove(1);
        Assert.Equal((1, true), (wakeUps, backlog.MayPublish()));
    }
}
