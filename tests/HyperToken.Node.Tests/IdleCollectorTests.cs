using HyperToken.Node.Scheduling;

namespace HyperToken.Node.Tests;

public sealed class IdleCollectorTests
{
    [Fact]
    public void It_should_never_collect_under_load_and_ever_more_rarely_after_it()
    {
        var (collector, total) = (new IdleCollector(), 0L);
        int[] LooksThatCollect(long bytesEach) => [.. Enumerable.Range(1, 20).Where(_ => collector.IsDue(total += bytesEach))];

        Assert.Equal([1, 3, 7, 15], LooksThatCollect(100_000));
        Assert.Empty(LooksThatCollect(50_000_000));
        Assert.Equal([1, 3, 7, 15], LooksThatCollect(100_000));
    }
}
