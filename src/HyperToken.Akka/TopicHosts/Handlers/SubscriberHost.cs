using Akka.Actor;
using Akka.Event;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Subscribers;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay;

namespace HyperToken.TopicHosts;

/// <summary>Runs a <see cref="Subscriber"/>: it supplies a lock and a timer, and wakes the application's readers. Thread-safe.</summary>
internal sealed class SubscriberHost : ISubscriberHost
{
    private readonly Lock _lock = new();
    private readonly TopicsHandle? _topics;
    private readonly ITimer _timer;
    private readonly TaskCompletionSource<Exception?> _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<TaskCompletionSource> _waiting = [];
    private Task _known = Task.CompletedTask;
    private CancellationTokenRegistration _peerStopped;
    private Instant _timerDueAt = Instant.Never;

    /// <summary>Creates a group's member or a named subscriber. One that receives the peer's broadcasts needs no topics.</summary>
    public SubscriberHost(SubscriberContext context, TopicsHandle? topics, SubscriptionKey key, SubscriberSetup setup)
        : this(context, topics, setup, host =>
            key.IsGroup ? new GroupMember(context.Node, key, setup, host) : new NamedSubscriber(context.Node, key, setup, host))
    {
    }

    /// <summary>Creates a plain subscriber.</summary>
    public SubscriberHost(SubscriberContext context, TopicsHandle topics, Registration registration, SubscriberSetup setup)
        : this(context, topics, setup, host => new PlainSubscriber(context.Node, registration, setup, host, topics.SlowSubscribers)) =>
        topics.Expect(registration);

    private SubscriberHost(SubscriberContext context, TopicsHandle? topics, SubscriberSetup setup, Func<ISubscriberHost, Subscriber> create)
    {
        Context = context;
        _topics = topics;
        Setup = setup;
        Core = create(this);
        using (ExecutionContext.SuppressFlow())
            _timer = TimeProvider.System.CreateTimer(_ => OnTimer(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public Subscriber Core { get; }

    public SubscriberContext Context { get; }

    public SubscriptionKey Key => Core.Key;

    public SubscriberSetup Setup { get; }

    /// <summary>Null unless the messages go to an actor.</summary>
    public ActorFeeder? Feeder { get; set; }

    /// <summary>Starts a reader in place of one that hangs. It is called under the lock.</summary>
    public Action? AddReader { get; set; }

    public bool IsStopping => Core.IsStopping;

    /// <inheritdoc cref="NamedSubscriber.HadCursor"/>
    public bool HadCursor => Core is NamedSubscriber { HadCursor: true };

    /// <summary>Why the subscription could not begin, or null.</summary>
    public Exception? StartFailure { get; private set; }

    public Instant Now => Context.Runtime.Clock.Now;

    public void Start()
    {
        if (Core is NamedSubscriber { Key.IsTransient: false } && Context.Log is { HasFile: false, Cluster: null })
        {
            Context.Runtime.LimitLog.WarnOf(
                nameof(NamedSubscriber),
                "Named subscriptions outside a cluster lose their cursor when the process ends, unless hypertoken.log.path names a file.");
        }

        _known = SubscribeAsync();
        if (Feeder is not null)
            _topics!.Watch(Feeder.Actor);

        _peerStopped = Context.Requester.Stopped.Register(Core.Close);
    }

    /// <summary>Completes once the subscription can no longer miss a message. In a cluster, the node must have joined first.</summary>
    public async Task WaitUntilStartedAsync()
    {
        if (await _begun.Task.ConfigureAwait(false) is { } failure)
            throw failure;

        await _known.ConfigureAwait(false);
    }

    /// <inheritdoc cref="Subscriber.Unsubscribe"/>
    public async Task StopAsync()
    {
        await Context.Requester.CallUnlessStoppedAsync(Core.Unsubscribe, Context.Log.Settings.StopTimeout).ConfigureAwait(false);
        Core.Close();
    }

    /// <summary>Begins the next attempt. Returns null if there is none at the moment.</summary>
    public Attempt? TryTake()
    {
        lock (_lock)
            return Take(previous: null);
    }

    /// <summary>Waits for the next attempt. Returns null when the subscription has ended.</summary>
    /// <param name="previous">The attempt that the application has moved on from, or null.</param>
    public async ValueTask<Attempt?> TakeAsync(Attempt? previous)
    {
        for (; ; previous = null)
        {
            TaskCompletionSource waiting;
            lock (_lock)
            {
                if (Take(previous) is var next && (next is not null || Core.IsClosed))
                    return next;

                waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _waiting.Enqueue(waiting);
            }

            await waiting.Task.ConfigureAwait(false);
        }
    }

    Instant ISubscriberHost.Enter()
    {
        _lock.Enter();
        return Now;
    }

    void ISubscriberHost.Exit()
    {
        var hasWork = Core.HasWork;
        ArmTimerAndWakeReader();
        _lock.Exit();
        if (hasWork)
            Feeder?.Feed();
    }

    ReadObject? ISubscriberHost.Read(TopicMessage message) =>
        _topics?.Reader.Read(message, Setup.Types) is var (content, sender) ? new ReadObject(content, sender) : null;

    bool ISubscriberHost.Handles(object content) => Setup.Types.Includes(content);

    ObjectStamp ISubscriberHost.NewStamp() => _topics!.Writer.NextStamp();

    IDisposable? ISubscriberHost.TraceArrival(TopicMessage message) => MessageTraces.StartReceive(message, Context.Id);

    /// <summary>Cancels an attempt on the thread pool, because the application's callbacks must not run under the lock.</summary>
    void ISubscriberHost.Cancel(Attempt attempt) => ThreadPool.UnsafeQueueUserWorkItem(CancelHandler, attempt, preferLocal: false);

    void ISubscriberHost.OnSlotFreed() => AddReader?.Invoke();

    void ISubscriberHost.OnSettled(Job job, Outcome outcome)
    {
    }

    void ISubscriberHost.OnBegun() => _begun.TrySetResult(null);

    void ISubscriberHost.OnRefused(string reason)
    {
        Logging.GetLogger(Context.Runtime.System, Core).Error("Subscription {Subscription} cannot begin: {Cause}", Key, reason);
        StartFailure = new InvalidOperationException(reason);
    }

    void ISubscriberHost.OnClosed()
    {
        lock (_lock)
        {
            while (_waiting.TryDequeue(out var waiting))
                waiting.SetResult();
        }

        _timer.Dispose();
        _peerStopped.Unregister();
        _begun.TrySetResult(StartFailure ?? new PeerUnavailableException(
            $"Subscription {Key} has ended before it began: the peer or the subscriber has stopped, or another subscriber has its name."));
        _topics?.Feeders.Remove(Feeder);
        _topics?.GroupTypes.Remove(this);
    }

    /// <summary>A group may take any time to begin, because it waits for the cluster.</summary>
    private async Task SubscribeAsync()
    {
        var lookback = Setup.GetLookback(Context.Runtime.Clock.WallClock);
        var extraWait = Key.IsGroup ? Timeout.InfiniteTimeSpan : TimeSpan.Zero;
        try
        {
            await Context.Requester.CallUnlessStoppedAsync(onKnown => Core.Subscribe(Now, lookback, onKnown), extraWait)
                .ConfigureAwait(false);
        }
        catch (AskTimeoutException failure) when (Core is PlainSubscriber)
        {
            StartFailure = failure;
            Core.Abandon();
        }
    }

    private Attempt? Take(Attempt? previous)
    {
        var attempt = Core.Take(previous, Now);
        ArmTimerAndWakeReader();
        return attempt;
    }

    private void ArmTimerAndWakeReader()
    {
        if (Core.NextDeadline < _timerDueAt && !Core.IsClosed)
        {
            _timerDueAt = Core.NextDeadline;
            var wait = Math.Ceiling((_timerDueAt - Now).TotalMilliseconds);
            _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(wait, 0, int.MaxValue)), Timeout.InfiniteTimeSpan);
        }

        if (Core.HasWork && _waiting.TryDequeue(out var waiting))
            waiting.SetResult();
    }

    private void OnTimer()
    {
        lock (_lock)
            _timerDueAt = Instant.Never;

        Core.Advance();
    }

    private void CancelHandler(Attempt attempt)
    {
        Feeder?.ProbeAgain(attempt);

        // If the token is cancelled already, the handler has ignored an earlier call.
        if (attempt.Cancellation.IsCancellationRequested && attempt.IsRunning)
        {
            Context.Runtime.LimitLog.WarnOf(
                $"hangs {Key}",
                $"The handler of {Key} is still handling message {attempt.Job.Stamp}, although that attempt was cancelled. " +
                $"It {(attempt.HasLostSlot ? "loses" : "keeps")} its concurrency slot, and later messages with the same key wait.");
        }

        // Unlike Cancel, CancelAsync does not throw the exceptions of the application's callbacks here.
        _ = attempt.Cancellation.CancelAsync();
    }
}
