using Akka.Actor;

namespace HyperToken.Node.Scheduling;

/// <summary>
/// Holds the jobs of a scheduler. A job is due at the first scheduler tick (not <c>TimeSpan.Ticks</c>) after its delay; jobs of one tick
/// keep the order in which they were added.
/// </summary>
/// <param name="tick">The time between two ticks.</param>
internal sealed class TimerQueue(TimeSpan tick)
{
    private const int MinSweepThreshold = 1024;

    /// <summary>Caps delays, because one such as <see cref="TimeSpan.MaxValue"/> would overflow.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.MaxValue / 2;

    private PriorityQueue<Job, (long Deadline, long Number)> _jobs = new();
    private long _added;
    private int _sweepThreshold = MinSweepThreshold;

    /// <summary>The number of jobs, including cancelled ones.</summary>
    public int Count => _jobs.Count;

    /// <summary>When the first job is due; <see cref="TimeSpan.MaxValue"/> if there is none.</summary>
    public TimeSpan NextDeadline => _jobs.TryPeek(out _, out var priority) ? TimeSpan.FromTicks(priority.Deadline) : TimeSpan.MaxValue;

    /// <summary>The pending jobs, in the order in which they are due.</summary>
    public IEnumerable<Job> Remaining =>
        _jobs.UnorderedItems.OrderBy(item => item.Priority).Select(item => item.Element).Where(job => !job.IsCancelled);

    public void Add(Job job, TimeSpan now, TimeSpan delay)
    {
        if (_jobs.Count >= _sweepThreshold)
            Sweep();

        var earliest = now.Ticks + Math.Min(delay.Ticks, MaxDelay.Ticks);
        _jobs.Enqueue(job, (earliest - (earliest % tick.Ticks) + tick.Ticks, _added++));
    }

    /// <summary>
    /// Takes the next job that is due, if any. A repeating job is added again, and does not make up for runs that it has missed.
    /// </summary>
    public Job? TakeDue(TimeSpan now)
    {
        while (_jobs.TryPeek(out var job, out _) && (job.IsCancelled || NextDeadline <= now))
        {
            _jobs.Dequeue();
            if (job.IsCancelled)
                continue;

            if (job.Interval is { } interval)
                Add(job, now, interval);

            return job;
        }

        return null;
    }

    /// <summary>
    /// Removes cancelled jobs, whenever the number of jobs has doubled. Most time-outs are cancelled long before they are due.
    /// </summary>
    private void Sweep()
    {
        _jobs = new(_jobs.UnorderedItems.Where(item => !item.Element.IsCancelled));
        _sweepThreshold = Math.Max(MinSweepThreshold, 2 * _jobs.Count);
    }

    /// <summary>An action that runs once, or repeatedly if it has an interval.</summary>
    internal sealed record Job(Action Action, TimeSpan? Interval, ICancelable? Cancelable)
    {
        public bool IsCancelled => Cancelable is { IsCancellationRequested: true };
    }
}
