using HyperToken.Node.Scheduling;

namespace HyperToken.Node.Tests;

public sealed class IdleGarbageCollectorTests
{
    [Fact]
    public void The_collector_should_never_run_under_load_and_back_off_while_idle()
    {
        var (collector, total) = (new IdleGarbageCollector(), 0L);
        int[] LooksThatCollect(long bytesEach) =>
            [.. Enumerable.Range(1, 20).Where(_ => collector.TryTakeDueCollection(total += bytesEach))];

        Assert.Equal([1, 3, 7, 15], LooksThatCollect(100_000));
        Assert.Empty(LooksThatCollect(50_000_000));
        Assert.Equal([1, 3, 7, 15], LooksThatCollect(100_000));
    }
}
