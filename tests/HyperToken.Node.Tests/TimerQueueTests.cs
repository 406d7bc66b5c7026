using Akka.Actor;
using HyperToken.Node.Scheduling;

namespace HyperToken.Node.Tests;

public sealed class TimerQueueTests
{
    private readonly TimerQueue _timetable = new(tick: Ms(10));

    [Theory]
    [InlineData(0, 10)]
    [InlineData(6, 10)]
    [InlineData(8, 20)]
    [InlineData(60_000, 60_010)]
    public void A_job_is_due_once_at_the_first_tick_after_its_delay(int delay, int deadline)
    {
        var job = Add(Ms(delay));

        Assert.Equal(Ms(deadline), _timetable.NextDeadline);
        Assert.Null(_timetable.TakeDue(Ms(deadline - 1)));
        Assert.Same(job, _timetable.TakeDue(Ms(deadline)));
        Assert.Equal(TimeSpan.MaxValue, _timetable.NextDeadline);
    }

    [Fact]
    public void Jobs_of_one_tick_keep_their_order()
    {
        var jobs = Enumerable.Range(0, 3000).Select(number => (Delay: number % 7 * 10, Job: Add(Ms(number % 7 * 10)))).ToArray();

        Assert.All(jobs.OrderBy(added => added.Delay), added => Assert.Same(added.Job, _timetable.TakeDue(Ms(100))));
    }

    [Fact]
    public void A_repeating_job_runs_only_once_after_a_pause()
    {
        var job = Add(Ms(0), interval: Ms(100));

        Assert.Same(job, _timetable.TakeDue(Ms(5001)));
        Assert.Equal(Ms(5110), _timetable.NextDeadline);
    }

    [Fact]
    public void The_longest_delay_does_not_overflow()
    {
        Add(TimeSpan.MaxValue);

        Assert.Null(_timetable.TakeDue(TimeSpan.FromDays(36_500)));
    }

    [Fact]
    public void Cancelled_jobs_neither_pile_up_nor_wake_the_scheduler()
    {
        var kept = Add(Ms(1000));
        for (var i = 0; i < 10_000; i++)
            Add(Ms(2000), cancelable: Cancelable.CreateCanceled());

        Assert.InRange(_timetable.Count, 1, 1024);
        Assert.Same(kept, _timetable.TakeDue(Ms(1010)));
        Assert.Null(_timetable.TakeDue(Ms(1010)));
        Assert.Equal(TimeSpan.MaxValue, _timetable.NextDeadline);
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <summary>Adds a job between two ticks, at 3 ms.</summary>
    private TimerQueue.Job Add(TimeSpan delay, TimeSpan? interval = null, ICancelable? cancelable = null)
    {
        var job = new TimerQueue.Job(() => { }, interval, cancelable);
        _timetable.Add(job, Ms(3), delay);
        return job;
    }
}
