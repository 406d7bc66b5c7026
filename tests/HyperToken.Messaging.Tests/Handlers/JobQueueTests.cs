using HyperToken.Messaging.Handlers;

namespace HyperToken.Messaging.Tests.Handlers;

public sealed class JobQueueTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_next_job_should_be_the_oldest_that_neither_pauses_nor_waits_for_an_earlier_one(int seed)
    {
        var (random, queue, now) = (new Random(seed), new JobQueue(keepsKeyOrder: true), new Instant(1));
        object?[] keys = [null, null, "a", "a", "b", "b", "c", seed % 2 == 0 ? KeyQueue.UnknownKey : "d"];
        List<Job> unfinished = [];
        HashSet<Job?> taken = [];
        for (var step = 0; step < 2000; step++)
        {
            var some = unfinished.ElementAtOrDefault(random.Next(Math.Min(unfinished.Count, 5)));
            switch (random.Next(6))
            {
                case 0:
                    unfinished.Add(new Job { OrderingKey = keys[random.Next(keys.Length)], Number = step });
                    queue.Add(unfinished[^1]);
                    break;
                case 1 when some is not null:
                    unfinished.Remove(some);
                    queue.Finish(some);
                    break;
                case 2 when some is not null && taken.Remove(some):
                    queue.PutBack(some, now + TimeSpan.FromSeconds(random.Next(4)));
                    break;
                case 3 when step % 10 == 0:
                    queue.OnRetriesOffered(now);
                    break;
                default:
                    queue.Advance(now += TimeSpan.FromSeconds(1));
                    var expected = unfinished.Find(job => !taken.Contains(job) && job.NotBefore <= now
                        && !unfinished.TakeWhile(each => each != job).Any(earlier => WaitsFor(job, earlier)));
                    Assert.Same(expected, queue.Take(now));
                    taken.Add(expected);
                    break;
            }
        }
    }

    [Fact]
    public void Jobs_should_let_go_of_their_objects_for_a_long_delay_and_ask_for_only_some_at_once()
    {
        List<Job> requested = [];
        var queue = new JobQueue(keepsKeyOrder: true) { RequestMessage = requested.Add };
        var now = new Instant(1);
        var failed = new Outcome(OutcomeKind.Failed) { RetryDelay = TimeSpan.FromHours(1) };
        for (var number = 1; number <= 5; number++)
        {
            queue.Add(new Job { Number = number, BytesInLog = JobQueue.MaxDueBytes / 2, Object = new("order", Sender: null) });
            var job = queue.Take(now)!;
            queue.Judge(job, failed, now);
            queue.PutBack(job, now + failed.RetryDelay);
            Assert.Null(job.Object.Content);
        }

        now += failed.RetryDelay;
        queue.Advance(now);
        Assert.Equal([1, 2], requested.Select(job => job.Number));
        Assert.Null(queue.Take(now));

        queue.OnLoaded(requested[1]);
        Assert.Same(requested[1], queue.Take(now));
        queue.Advance(now);
        Assert.Equal([1, 2, 3], requested.Select(job => job.Number));
    }

    private static bool WaitsFor(Job job, Job earlier) => job.OrderingKey == KeyQueue.UnknownKey
        || earlier.OrderingKey == KeyQueue.UnknownKey
        || (job.OrderingKey is not null && job.OrderingKey == earlier.OrderingKey);
}
