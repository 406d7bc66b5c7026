using Akka.Actor;
using HyperToken.Components;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;

namespace HyperToken.Handlers;

/// <summary>
/// Owns the <see cref="Worker"/> that buffers and retries the messages of one subscription. Subclasses supply the messages. This class uses
/// a lock instead of an actor, so that the application takes its next message without a thread switch. Thread-safe.
/// </summary>
internal abstract class Subscriber : IWorkerOutput
{
    /// <summary>How long after its beginning a subscriber expects further handlers, which an application adds one by one.</summary>
    private static readonly TimeSpan HoldTime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Worker _worker;
    private readonly ITimer _timer;
    private readonly TaskCompletionSource<Exception?> _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<TaskCompletionSource> _waiting = [];

    /// <summary>A message whose handler may yet be added, and those behind it. The window or the member's capacity bounds them.</summary>
    private readonly List<Job> _held = [];
    private Instant _holdUntil = Instant.Never;
    private CancellationTokenRegistration _peerStopped;
    private Instant _timerDueAt = Instant.Never;
    private volatile bool _isClosed;

    protected Subscriber(HyperTokenPeer peer, SubscriptionKey key, SubscriberSetup setup)
    {
        Peer = peer;
        Key = key;
        Setup = setup;
        _worker = new Worker(peer.Log.Settings.Restrict(setup.Rules), this);
        using (ExecutionContext.SuppressFlow())
            _timer = TimeProvider.System.CreateTimer(_ => OnTimer(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Changes the worker, under the lock.</summary>
    public delegate void WorkerUpdate<in TState>(Worker worker, TState state, Instant now);

    public HyperTokenPeer Peer { get; }

    public SubscriptionKey Key { get; }

    public SubscriberSetup Setup { get; }

    /// <summary>Null unless the messages go to an actor.</summary>
    public ActorFeeder? Feeder { get; set; }

    /// <summary>Starts a reader in place of one that hangs. It is called under the lock.</summary>
    public Action? AddReader { get; set; }

    public bool IsStopping => _worker.IsStopping;

    /// <summary>Why the subscription could not begin, or null.</summary>
    public Exception? StartFailure { get; private set; }

    protected int Count => _worker.Count;

    public void Start()
    {
        Subscribe();
        _peerStopped = Peer.Stopped.Register(Close);
    }

    /// <summary>Completes once the subscription can no longer miss a message. In a cluster, the node must have joined first.</summary>
    public virtual async Task WaitUntilStartedAsync()
    {
        if (await _begun.Task.ConfigureAwait(false) is { } failure)
            throw failure;
    }

    /// <summary>Stops delivering, waits briefly for pending confirmations, and ends the subscription.</summary>
    public async Task StopAsync()
    {
        Stop();
        await UnsubscribeAsync().ConfigureAwait(false);
        Close();
    }

    /// <summary>Ends the subscription immediately, because the application has stopped reading.</summary>
    public void Abandon()
    {
        Close();
        OnAbandoned();
    }

    public void Stop() => UpdateWorker(static (worker, _, _) => worker.Stop(), state: 0);

    /// <summary>Returns all messages to the subscription, and delivers no more.</summary>
    public void Close()
    {
        UpdateWorker(static (worker, _, _) => worker.Close(), state: 0);
        lock (_lock)
        {
            if (_isClosed)
                return;

            _isClosed = true;
            while (_waiting.TryDequeue(out var waiting))
                waiting.SetResult();
        }

        _timer.Dispose();
        _peerStopped.Unregister();
        _begun.TrySetResult(new PeerUnavailableException(
            $"Subscription {Key} has ended before it began: the peer or the subscriber has stopped, or another subscriber has its name."));
        OnClosed();
    }

    public void Withdraw(HostHandle id) => UpdateWorker(static (worker, state, _) =>
    {
        if (state.Held.Count > 0)
            state.Held.RemoveAll(job => job.Id == state.Id);

        worker.Withdraw(state.Id);
    }, (Held: _held, Id: id));

    /// <inheritdoc cref="Worker.Recall"/>
    public void Recall(HostHandle id) => UpdateWorker(static (worker, state, _) =>
    {
        if (state.Self._held.Find(job => job.Id == state.Id) is { } held && state.Self._held.Remove(held))
            state.Self.Settle(held, Outcome.Deferred);

        worker.Recall(state.Id);
    }, (Self: this, Id: id));

    public void UpdateWorker<TState>(WorkerUpdate<TState> change, TState state)
    {
        bool hasWork;
        lock (_lock)
        {
            var now = Peer.Extension.Clock.Now;
            change(_worker, state, now);
            ReleaseHeld(now);
            hasWork = AfterUpdate();
        }

        if (hasWork)
            Feeder?.Feed();
    }

    /// <summary>Returns the next message, or null if there is none at the moment.</summary>
    /// <param name="previous">The message that the application has moved on from, or null.</param>
    public Receipt? TryTake(Receipt? previous)
    {
        lock (_lock)
            return Take(previous);
    }

    /// <summary>Waits for the next message. Returns null when the subscription has ended.</summary>
    /// <inheritdoc cref="TryTake" path="/param"/>
    public async ValueTask<Receipt?> TakeAsync(Receipt? previous)
    {
        for (; ; previous = null)
        {
            TaskCompletionSource waiting;
            lock (_lock)
            {
                if (Take(previous) is var next && (next is not null || _isClosed))
                    return next;

                _waiting.Enqueue(waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            }

            await waiting.Task.ConfigureAwait(false);
        }
    }

    public abstract void Settle(Job job, Outcome outcome);

    public virtual void OnCapacityChanged(int capacity)
    {
    }

    /// <summary>Cancels an attempt on the thread pool, because the application's callbacks must not run under the lock.</summary>
    void IWorkerOutput.Cancel(Attempt attempt) =>
        ThreadPool.UnsafeQueueUserWorkItem(static receipt => receipt.Cancel(), (Receipt)attempt.HostObject.Target!, preferLocal: false);

    void IWorkerOutput.OnSlotFreed() => AddReader?.Invoke();

    protected abstract void Subscribe();

    protected abstract Task UnsubscribeAsync();

    protected abstract void OnAbandoned();

    protected virtual void OnClosed()
    {
    }

    protected void Add(Job job) => UpdateWorker(static (_, state, now) => state.Self.HoldOrAccept(state.job, now), (Self: this, job));

    protected void TellLog(NodeSignal request) => Peer.Actor.Tell(new ExternalSignal(new LogRequest(request)), ActorRefs.NoSender);

    protected void OnBegun()
    {
        UpdateWorker(static (_, self, now) => self._holdUntil = Instant.Min(self._holdUntil, now + HoldTime), this);
        _begun.TrySetResult(null);
    }

    protected void OnRefused(Exception cause)
    {
        StartFailure = cause;
        _begun.TrySetResult(cause);
        Close();
    }

    /// <summary>Marks the subscription as begun when a request succeeds, and ends it if the request times out or the peer stops.</summary>
    protected async Task BeginAsync(Task request)
    {
        try
        {
            await request.ConfigureAwait(false);
            OnBegun();
        }
        catch (PeerUnavailableException)
        {
            Close();
        }
        catch (AskTimeoutException failure)
        {
            OnRefused(failure);
            OnAbandoned();
        }
    }

    private bool LacksHandler(Job job) =>
        !job.IsNotice && job.Content.Target is Incoming incoming && incoming.TryRead() && !Setup.Types.Includes(incoming.Content);

    private void HoldOrAccept(Job job, Instant now)
    {
        if (_held.Count > 0 || (now < _holdUntil && Setup.IsShareable && LacksHandler(job)))
            _held.Add(job);
        else
            _worker.Add(job, now);
    }

    /// <summary>A stopping worker hands the messages back untouched, for the subscriber that has the further handler.</summary>
    private void ReleaseHeld(Instant now)
    {
        if (_held.Count == 0 || (now < _holdUntil && !IsStopping))
            return;

        foreach (var job in _held)
            _worker.Add(job, now);

        _held.Clear();
    }

    private Receipt? Take(Receipt? previous)
    {
        var now = Peer.Extension.Clock.Now;
        if (previous is not null)
            _worker.OnSubscriberMovedOn(previous.Attempt, now);

        var attempt = _worker.Take(now);
        var receipt = attempt is null ? null : new Receipt(this, attempt);
        attempt?.HostObject = new HostHandle(receipt);
        AfterUpdate();
        return receipt;
    }

    /// <summary>Sets the timer, and wakes a reader if there is work. Returns whether there is.</summary>
    private bool AfterUpdate()
    {
        var deadline = Instant.Min(_worker.NextDeadline, _held.Count > 0 ? _holdUntil : Instant.Never);
        if (deadline < _timerDueAt && !_isClosed)
        {
            _timerDueAt = deadline;
            var wait = Math.Ceiling((_timerDueAt - Peer.Extension.Clock.Now).TotalMilliseconds);
            _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(wait, 0, int.MaxValue)), Timeout.InfiniteTimeSpan);
        }

        if (_worker.HasWork && _waiting.TryDequeue(out var waiting))
            waiting.SetResult();

        return _worker.HasWork;
    }

    private void OnTimer() => UpdateWorker(static (worker, self, now) =>
    {
        self._timerDueAt = Instant.Never;
        worker.Advance(now);
    }, this);
}

/// <summary>The configuration of one <see cref="Subscriber"/>.</summary>
/// <param name="Rules">The concurrency, retry and time-out rules.</param>
/// <param name="Window">The maximum number of queued and unconfirmed messages, outside a group.</param>
internal sealed record SubscriberSetup(HandlerRules Rules, int Window)
{
    /// <summary>The key that all messages share when the order is strict.</summary>
    private static readonly object StrictOrderKey = new();

    public MessageTypes Types { get; init; } = MessageTypes.All;

    /// <summary>Whether handlers for further types can join. See <see cref="HandlerSet"/>.</summary>
    public bool IsShareable { get; init; }

    public SubscriptionStart Start { get; init; }

    /// <summary>Returns the key by which an object is ordered. Null if there are no keys.</summary>
    public Func<object, object?>? OrderBy { get; init; }

    /// <summary>Whether no message may overtake another, not even one that has failed.</summary>
    public bool IsStrictlyOrdered { get; init; }

    public static SubscriberSetup OfActor(LogSettings settings) => new(settings.ActorRules, settings.SubscriberWindow);

    /// <summary>Returns the ordering key of an object or a gap. Items with equal keys are handled in order.</summary>
    public object? OrderingKeyOf(object content) => IsStrictlyOrdered ? StrictOrderKey : OrderBy?.Invoke(content);

    /// <summary>
    /// Returns how long ago <see cref="Start"/> is. Only the default gives zero, which on a durable topic stands for its beginning.
    /// </summary>
    public TimeSpan GetLookback(TimeProvider wallClock) => (wallClock.GetUtcNow() - Start.Time) switch
    {
        null => TimeSpan.Zero,
        { Ticks: 0 } => TimeSpan.FromTicks(1),
        { } lookback => lookback,
    };
}
