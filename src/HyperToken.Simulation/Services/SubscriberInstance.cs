using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>A subscriber in one process. Its handlers take their messages from a <see cref="Worker"/>, as live ones do.</summary>
internal sealed class SubscriberInstance : IWorkerOutput
{
    private readonly SimulatedService _service;
    private readonly SimulatedProcess _process;
    private readonly SimulatedSubscriber _subscriber;
    private readonly SubscriptionChecker _checker;
    private readonly Worker _worker;
    private Registration _registration;
    private Instant _subscribedAt;
    private Instant _timerDueAt = Instant.Never;

    public SubscriberInstance(
        SimulatedService service, SimulatedProcess process, SimulatedSubscriber subscriber, SubscriptionChecker checker)
    {
        (_service, _process, _subscriber, _checker) = (service, process, subscriber, checker);
        _worker = new Worker(service.LogSettings.Restrict(subscriber.Handler.Rules ?? service.LogSettings.ActorRules), this);
        _registration = checker.Kind switch
        {
            SubscriptionKind.Plain => new Registration(RegistrationKind.Topic, Key.Topic),
            SubscriptionKind.Named => new Registration(RegistrationKind.Named, Key.Topic, Key.Name),
            _ => new Registration(RegistrationKind.Member, Key.Topic, Key.Name),
        };
    }

    public bool HasBegun { get; private set; }

    private SubscriptionKey Key => _subscriber.Key;

    private SimulatedHandler Handler => _subscriber.Handler;

    public void Subscribe(TimeSpan lookback)
    {
        _subscribedAt = _service.Now;
        var self = new HostHandle(this);
        var isForBroadcasts = Key.Topic.Length == 0;
        if (!isForBroadcasts)
        {
            _process.Components.StartTopics();

            // A named subscription needs no callback, because the log reports its start with SubscriptionBegun.
            var begun = _checker.Kind == SubscriptionKind.Named
                ? HostHandle.None
                : SimulatedApplication.Callback(() => OnBegun(_service.Now));
            _process.Components.Signal(
                new AddSubscriber(_registration, self) { Caller = begun, HasOrderingKeys = Handler.KeyOf is not null });
        }

        if (_checker.Kind == SubscriptionKind.Named)
            _process.Components.Signal(new LogRequest(new StartSubscription(Key, self, _process.LocalNow, lookback)
            {
                Window = _service.LogSettings.SubscriberWindow,
                OrderedBy = Handler.KeyOf is null ? HostHandle.None : self,
            }));
        if (_checker.Kind != SubscriptionKind.Plain)
            _process.Application.Subscribers[Key] = this;
    }

    public void Handle(SubscriberSignal signal)
    {
        switch (signal)
        {
            case SubscriptionBegun:
                OnBegun(_subscribedAt);
                break;
            case MessageDelivered delivered:
                _worker.Add(JobOf(delivered), _process.LocalNow);
                break;
            case GapFound found:
                _worker.Add(new Job(SubscriptionJobs.IdOf(found.Gap), new HostHandle(found.Gap)) { IsNotice = true }, _process.LocalNow);
                break;
            case SubscriptionStopping:
                _worker.Stop();
                break;
            case SubscriptionEnded:
                _worker.Close();
                break;
            default:
                SubscriptionJobs.Apply(signal, _worker, _process.LocalNow);
                break;
        }

        RunPendingJobs();
    }

    public void OnCursorResolved(SubscriptionOrigin origin)
    {
        _checker.OnCursorResolved(_process.History, _service.Now);
        if (origin is SubscriptionOrigin.New or SubscriptionOrigin.NewOrLost)
            _checker.OnStartedWithoutCursor(_process.History, _service.Now, hasWarned: origin == SubscriptionOrigin.NewOrLost);
        else if (origin == SubscriptionOrigin.Rewound)
            _checker.OnRewound();
    }

    /// <summary>Takes a message of a plain subscription.</summary>
    public void Receive(Publication message) => OnReceived(message, isMarked: false);

    public void Receive(Publication message, OpenTask task)
    {
        _registration = task.Member;
        if (Handler.CanRead(message, _process))
        {
            WithWorker(worker => worker.Add(task.ToJob(new HostHandle(message)), _process.LocalNow));
            return;
        }

        _checker.OnRefusedAsUnreadable(_process.History, message);
        _process.Components.Signal(new SettleTask(task, Outcome.Unreadable));
    }

    public void Receive(LogGap gap)
    {
        _subscriber.Gaps.Add(gap);
        var publisher = gap.Publisher is { } id ? _service.Processes.GetValueOrDefault(id) : null;
        _service.WriteTrace(_process.History, $"{_checker.Kind} hears of {gap with { Message = null }} of {publisher?.History}");
        var reported = new ReportedGap(publisher?.History, gap.Count)
        {
            FirstSequence = publisher is null ? 0 : gap.First,
            Foreign = gap.Foreign,
            IsDurable = gap.IsUnreadable ? null : gap.IsDurable,
        };
        if (gap.IsUnreadable)
            _checker.OnUnreadable(reported, _service.Now);
        else
            _checker.OnGap(_process.History, reported, _service.Now);
    }

    /// <inheritdoc cref="ITopicOutput.KeyOf"/>
    public object? KeyOf(Publication message) =>
        Handler.CanRead(message, _process) ? Handler.KeyOf?.Invoke(message) : Key.IsGroup ? QueuedJob.UnknownKey : null;

    public void WithWorker(Action<Worker> change)
    {
        change(_worker);
        RunPendingJobs();
    }

    void IWorkerOutput.Settle(Job job, Outcome outcome)
    {
        if (job.Content.Target is Publication message && outcome.Kind == OutcomeKind.Parked)
            _checker.OnParked(message);
        else if (outcome.Kind == OutcomeKind.SingleRunBegins)
            _checker.OnSingleRun(_process.History, (Publication)job.Content.Target!, outcome.IsLastAttempt, _service.Now);
        if ((job.Id.Target is OpenTask task ? new SettleTask(task, outcome) : SubscriptionJobs.SignalOf(Key, job, outcome)) is { } signal)
            _process.Components.Signal(signal);
    }

    /// <summary>Ignores the cancellation, to simulate the worst case.</summary>
    void IWorkerOutput.Cancel(Attempt attempt)
    {
    }

    void IWorkerOutput.OnSlotFreed() => _service.WriteTrace(_process.History, $"{_checker.Kind} gives up a hung handler");

    void IWorkerOutput.OnCapacityChanged(int capacity)
    {
        if (Key.IsGroup)
            _process.Components.Signal(new SetCapacity(_registration, capacity));
    }

    private Job JobOf(MessageDelivered delivered)
    {
        var body = delivered.Message;
        var message = _service.Processes[body.Origin].Application.PublicationOf(body)!;
        if (body.Payload.Length < message.Bytes)
            _service.RecordViolation("a subscriber gets whole messages", $"{_process.History} gets {message}");

        var gap = new LogGap(body.Origin, body.Sequence, body.Sequence, IsUnreadable: true);
        return Handler.CanRead(message, _process)
            ? SubscriptionJobs.Of(delivered, new HostHandle(message), KeyOf(message), _process.LocalNow)
            : new Job(new HostHandle(delivered.DeliveryNumber), new HostHandle(gap)) { IsNotice = true };
    }

    private void OnBegun(Instant deliverFrom)
    {
        HasBegun = true;
        _service.WriteTrace(_process.History, $"{_checker.Kind} has begun");
        _checker.OnBegun(_process.History, deliverFrom, _service.Now);
    }

    private void OnReceived(Publication message, bool isMarked)
    {
        _subscriber.Deliveries.Add((message, isMarked));
        _service.WriteTrace(_process.History, $"{_checker.Kind} gets {message}{(isMarked ? ", marked" : "")}");
        _checker.OnReceived(_process.History, message, isMarked, _service.Now);
    }

    private void RunPendingJobs()
    {
        while (!_process.HasEnded && _worker.Take(_process.LocalNow) is { } attempt)
        {
            if (attempt.Job.Content.Target is Publication message)
                Begin(attempt, message);
            else
                Receive((LogGap)attempt.Job.Content.Target!);
        }

        if (_worker.NextDeadline >= _timerDueAt)
            return;

        var due = _timerDueAt = _worker.NextDeadline;
        _process.DoAfter(Instant.Max(due, _process.LocalNow) - _process.LocalNow, () => WithWorker(worker =>
        {
            _timerDueAt = _timerDueAt == due ? Instant.Never : _timerDueAt;
            worker.Advance(_process.LocalNow);
        }));
    }

    private void Begin(Attempt attempt, Publication message)
    {
        OnReceived(message, attempt.MayBeRepeated || (attempt.Job.Id.Target as OpenTask)?.MayBeRepeatedAt(_process.LocalNow) == true);
        var reaction = Handler.React(message, attempt.Number);
        if (reaction != default || Handler.Publishes is not null)
            _checker.OnFailedOrSlow(message);

        if (reaction.Outcome == AttemptOutcome.Confirms && Handler.Publishes is var (topic, bytes))
            _process.DoAfter(TimeSpan.Zero, () => _process.Application.Publish(bytes, topic, OnPublished));
        else
            End(attempt, message, reaction);

        void OnPublished(Publication result)
        {
            message.Results.Add(result);
            End(attempt, message, result.IsAccepted ? reaction : new Reaction(AttemptOutcome.Throws));
        }
    }

    private void End(Attempt attempt, Publication message, Reaction reaction)
    {
        _process.DoAfter(reaction.Duration ?? _subscriber.HandlingTime, () => WithWorker(worker =>
        {
            _service.WriteTrace(_process.History, $"{_checker.Kind} {reaction.Outcome} {message}");
            switch (reaction.Outcome)
            {
                case AttemptOutcome.Confirms:
                    _subscriber.Confirmed.Add(message);
                    _checker.OnConfirmed(_process.History, message, _service.Now);
                    worker.Confirm(attempt, _process.LocalNow);
                    break;
                case AttemptOutcome.EndsProcess:
                    _process.End(isGraceful: false);
                    _service.HandlerCrashed?.Invoke(_process.Node);
                    return;
                case AttemptOutcome.Hangs when Handler.React(message, attempt.Number).Outcome == AttemptOutcome.Hangs:
                    End(attempt, message, reaction with { Duration = TimeSpan.FromSeconds(10) });
                    return;
                case AttemptOutcome.Throws or AttemptOutcome.Hangs:
                    worker.Fail(attempt, "The handler has thrown.", retryDelay: null, _process.LocalNow);
                    break;
                case AttemptOutcome.Parks:
                    worker.Park(attempt, "The handler has parked it.", _process.LocalNow);
                    break;
            }

            worker.OnSubscriberMovedOn(attempt, _process.LocalNow);
        }));
    }
}
