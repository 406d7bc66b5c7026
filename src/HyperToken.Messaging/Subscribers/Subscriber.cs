using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;

namespace HyperToken.Messaging.Subscribers;

/// <summary>
/// Stands between a subscription and the application's handlers. Subclasses supply the jobs, and its <see cref="Handlers.Worker"/> decides
/// when each begins. It has a lock instead of a mailbox, so that a handler takes its next message without a thread switch. Any thread may
/// call it.
/// </summary>
internal abstract class Subscriber : IWorkerOutput
{
    /// <summary>How long after its beginning a subscriber expects further handlers, which an application adds one by one.</summary>
    private static readonly TimeSpan HoldTime = TimeSpan.FromSeconds(2);

    /// <summary>A message whose handler may yet be added, and those behind it. The window or the member's capacity bounds them.</summary>
    private readonly List<Job> _held = [];
    private Instant _holdUntil = Instant.Never;
    private long _lastOwnNumber;

    protected Subscriber(MessagingNode node, SubscriptionKey key, SubscriberSettings settings, ISubscriberHost host)
    {
        Node = node;
        Key = key;
        Settings = settings;
        Host = host;
        Worker = new Worker(node.Setup.Log.Restrict(settings.Rules), key.IsGroup, this);
    }

    public SubscriptionKey Key { get; }

    public SubscriberSettings Settings { get; }

    public bool IsStopping => Worker.IsStopping;

    public bool IsClosed { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next. Read it under the lock.</summary>
    public Instant NextDeadline => Instant.Min(Worker.NextDeadline, _held.Count > 0 ? _holdUntil : Instant.Never);

    /// <summary>Whether a waiting handler should call <see cref="Take"/>. Read it under the lock.</summary>
    public bool HasWork => Worker.HasWork;

    protected MessagingNode Node { get; }

    protected ISubscriberHost Host { get; }

    protected Worker Worker { get; }

    /// <param name="now">The current time.</param>
    /// <param name="lookback">How long before now a subscription without a cursor begins.</param>
    /// <param name="onKnown">Called when the other nodes know of the subscriber.</param>
    public abstract void Subscribe(Instant now, TimeSpan lookback, Action onKnown);

    /// <summary>Stops delivering, waits briefly for pending confirmations, and ends the subscription.</summary>
    public abstract void Unsubscribe(Action onEnded);

    /// <summary>Ends the subscription at once, because the application has stopped reading.</summary>
    public abstract void Abandon();

    /// <summary>Begins the next attempt, if there is one. The caller holds the lock, so that it can go on to wait without a race.</summary>
    /// <param name="previous">The attempt that the handler has moved on from, or null.</param>
    /// <param name="now">The current time.</param>
    public Attempt? Take(Attempt? previous, Instant now)
    {
        if (previous is not null)
            Worker.OnSubscriberMovedOn(previous, now);

        return Worker.Take(now);
    }

    /// <summary>Deserializes a group's message on the handler's own thread. If that fails, it hands the message back.</summary>
    public bool TryRead(Attempt attempt)
    {
        if (attempt.Job.IsNotice || TryRead(attempt.Job))
            return true;

        Decline(attempt, Outcome.Unreadable);
        OnSubscriberMovedOn(attempt);
        return false;
    }

    /// <inheritdoc cref="Worker.Confirm"/>
    public void Confirm(Attempt attempt)
    {
        using var locked = Lock();
        Worker.Confirm(attempt, locked.Now);
    }

    /// <inheritdoc cref="Worker.Decline"/>
    public void Decline(Attempt attempt, Outcome outcome)
    {
        using var locked = Lock();
        Worker.Decline(attempt, outcome, locked.Now);
    }

    /// <summary>Fails an attempt. The next one follows after the pause, or after the back-off if that is null.</summary>
    public void Fail(Attempt attempt, string cause, TimeSpan? pause)
    {
        using var locked = Lock();
        Worker.Fail(attempt, cause, pause, locked.Now);
    }

    /// <inheritdoc cref="Worker.FailHeld"/>
    public void FailHeld(string cause)
    {
        using var locked = Lock();
        Worker.FailHeld(cause, locked.Now);
    }

    public void Park(Attempt attempt, string cause)
    {
        using var locked = Lock();
        Worker.Park(attempt, cause, locked.Now);
    }

    public void RestartTimeout(Attempt attempt)
    {
        using var locked = Lock();
        Worker.RestartTimeout(attempt, locked.Now);
    }

    /// <inheritdoc cref="Worker.OnSubscriberMovedOn"/>
    public void OnSubscriberMovedOn(Attempt attempt)
    {
        using var locked = Lock();
        Worker.OnSubscriberMovedOn(attempt, locked.Now);
    }

    /// <inheritdoc cref="Worker.Withdraw"/>
    public void Withdraw(long number)
    {
        using var locked = Lock();
        TakeHeld(number);
        Worker.Withdraw(number);
    }

    public void OnSingleRunRecorded(long number)
    {
        using var locked = Lock();
        Worker.OnSingleRunRecorded(number);
    }

    public void OnGap(LogGap gap) => Add(new Job { Gap = gap, OrderingKey = Settings.OrderingKeyOfGap });

    public void Advance()
    {
        using var locked = Lock();
        Worker.Advance(locked.Now);
    }

    /// <inheritdoc cref="Worker.Stop"/>
    public void Stop()
    {
        using var locked = Lock();
        Worker.Stop();
    }

    /// <summary>Hands back all messages, and delivers no more.</summary>
    public virtual void Close()
    {
        using (Lock())
        {
            if (IsClosed)
                return;

            IsClosed = true;
            Worker.Close();
        }

        Host.OnClosed();
    }

    public void Settle(Job job, Outcome outcome)
    {
        Host.OnSettled(job, outcome);
        Report(job, outcome);
    }

    public virtual void OnCapacityChanged(int capacity)
    {
    }

    void IWorkerOutput.Cancel(Attempt attempt) => Host.Cancel(attempt);

    void IWorkerOutput.OnSlotFreed() => Host.OnSlotFreed();

    /// <summary>Passes an outcome to where the job came from. It is called under the lock.</summary>
    protected abstract void Report(Job job, Outcome outcome);

    protected void ReportGap(LogGap gap, Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Confirmed)
            Node.TellLog(log => log.Subscriptions.OnGapDelivered(Key, gap));
    }

    protected void OnBegun()
    {
        using (var locked = Lock())
            _holdUntil = Instant.Min(_holdUntil, locked.Now + HoldTime);

        Host.OnBegun();
    }

    protected void Add(Job job)
    {
        using var locked = Lock();
        if (job.Number == 0)
            job.Number = --_lastOwnNumber;

        if (_held.Count > 0 || (locked.Now < _holdUntil && Settings.IsShareable && LacksHandler(job)))
            _held.Add(job);
        else
            Worker.Add(job, locked.Now);
    }

    /// <summary>Removes and returns a job that waits for its handler to be added, or null.</summary>
    protected Job? TakeHeld(long number) => _held.Find(job => job.Number == number) is { } held && _held.Remove(held) ? held : null;

    protected Locked Lock() => new(this, Host.Enter());

    /// <summary>Deserializes a job's message, unless that was done. Returns false if it cannot be read.</summary>
    private bool TryRead(Job job)
    {
        if (job is not { Unread: { } message, IsUnreadable: false })
            return !job.IsUnreadable;

        if (Host.Read(message) is { } read)
            job.SetObject(message, read);
        else
            job.IsUnreadable = true;

        return !job.IsUnreadable;
    }

    private bool LacksHandler(Job job) => !job.IsNotice && TryRead(job) && !Host.Handles(job.Object.Content);

    /// <summary>A stopping worker hands the messages back untouched, for the subscriber that has the further handler.</summary>
    private void ReleaseHeld(Instant now)
    {
        if (_held.Count == 0 || (now < _holdUntil && !IsStopping))
            return;

        foreach (var job in _held)
            Worker.Add(job, now);

        _held.Clear();
    }

    protected readonly ref struct Locked(Subscriber subscriber, Instant now)
    {
        public Instant Now => now;

        public void Dispose()
        {
            try
            {
                subscriber.ReleaseHeld(now);
            }
            finally
            {
                subscriber.Host.Exit();
            }
        }
    }
}
