using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace HyperToken.Node.Scheduling;

/// <summary>
/// Runs the timers of the program's actor system, and sleeps until the next timer is due. Akka.NET's scheduler wakes two threads at every
/// tick, even when nothing is due. Timers still fire only at ticks, so that many timers share one wake-up.
/// </summary>
/// <remarks>Named in <see cref="Configuration.ActorSystemConfig"/>, and created by Akka.NET.</remarks>
internal sealed class SleepingScheduler : SchedulerBase, IDisposable
{
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly object _gate = new();
    private readonly TimerQueue _jobs;
    private readonly TimeSpan _shutdownTimeout;
    private readonly Thread _thread;
    private bool _isStopped;

    public SleepingScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        var tick = config.GetTimeSpan("akka.scheduler.tick-duration");
        if (tick < TimeSpan.FromMilliseconds(1))
            throw new ConfigurationException("akka.scheduler.tick-duration must be at least 1 ms.");

        _jobs = new TimerQueue(tick);
        _shutdownTimeout = config.GetTimeSpan("akka.scheduler.shutdown-timeout");
        _thread = new Thread(Work) { Name = "Scheduler", IsBackground = true };
        _thread.UnsafeStart();
    }

    public override TimeSpan MonotonicClock => Stopwatch.GetElapsedTime(_startedAt);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    /// <summary>
    /// Stops the scheduler. The remaining jobs run once, as in Akka.NET's scheduler, so that no caller waits for a time-out that never
    /// fires.
    /// </summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isStopped = true;
            Monitor.Pulse(_gate);
        }

        if (!_thread.Join(_shutdownTimeout))
            Log.Warning("The scheduler has not stopped within {Timeout}, because a job is still running", _shutdownTimeout);
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Add(new TimerQueue.Job(action, Interval: null, cancelable), delay);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Add(new TimerQueue.Job(action, interval, cancelable), initialDelay);

    private void Add(TimerQueue.Job job, TimeSpan delay)
    {
        lock (_gate)
        {
            if (_isStopped)
                throw new SchedulerException("The actor system has stopped, and takes no more timers.");

            var wakesAt = _jobs.NextDeadline;
            _jobs.Add(job, MonotonicClock, delay);
            if (_jobs.NextDeadline < wakesAt)
                Monitor.Pulse(_gate);
        }
    }

    private void Work()
    {
        while (WaitForJob() is { } job)
            Run(job);

        // No lock is needed, because a stopped scheduler rejects new jobs.
        foreach (var job in _jobs.Remaining)
            Run(job);
    }

    /// <returns>The next job as soon as it is due; null if the scheduler has stopped.</returns>
    private TimerQueue.Job? WaitForJob()
    {
        lock (_gate)
        {
            while (!_isStopped)
            {
                var now = MonotonicClock;
                if (_jobs.TakeDue(now) is { } job)
                    return job;

                Monitor.Wait(_gate, (int)Math.Min(int.MaxValue, Math.Ceiling((_jobs.NextDeadline - now).TotalMilliseconds)));
            }

            return null;
        }
    }

    private void Run(TimerQueue.Job job)
    {
        try
        {
            job.Action();
        }
        catch (SchedulerException) when (_isStopped)
        {
            // One of the last jobs has tried to schedule another.
        }
        catch (Exception failure)
        {
            Log.Error(failure, "A scheduled job has failed");
        }
    }
}
