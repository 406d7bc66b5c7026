using HyperToken.Messaging;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Subscribers;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>
/// A subscriber in one process. A plain one is an actor that gets the objects themselves. The others run the same <see cref="Subscriber"/>
/// as a live node, with simulated handlers.
/// </summary>
internal sealed class SubscriberInstance : ISubscriberHost, IReceiver
{
    private readonly SimulatedService _service;
    private readonly SimulatedProcess _process;
    private readonly SimulatedSubscriber _subscriber;
    private readonly SubscriptionChecker _checker;
    private readonly Subscriber _core;
    private Instant _subscribedAt;
    private Instant _timerDueAt = Instant.Never;

    public SubscriberInstance(
        SimulatedService service, SimulatedProcess process, SimulatedSubscriber subscriber, SubscriptionChecker checker)
    {
        _service = service;
        _process = process;
        _subscriber = subscriber;
        _checker = checker;
        var settings = new SubscriberSettings(Handler.Rules ?? service.LogSettings.ActorRules, service.LogSettings.SubscriberWindow)
        {
            IsShareable = Handler.Handles is not null,
            OrderBy = Handler.KeyOf is null ? null : content => Handler.KeyOf?.Invoke(PublicationOf(content)),
        };
        _core = Key.IsGroup ? new GroupMember(Node, Key, settings, this) : new NamedSubscriber(Node, Key, settings, this);
    }

    public bool HasBegun { get; private set; }

    private SubscriptionKey Key => _subscriber.Key;

    private SimulatedHandler Handler => _subscriber.Handler;

    private MessagingNode Node => _process.Components.Node;

    public void Subscribe(TimeSpan lookback)
    {
        _subscribedAt = _service.Now;
        if (Key.Topic.Length > 0)
            Node.Peer.StartTopics();

        if (_checker.Kind == SubscriptionKind.Plain)
        {
            Node.TellTopics(topics => topics.Subscribe(new(new Registration(RegistrationKind.Topic, Key.Topic), this), OnBegun));
            return;
        }

        _process.Application.Subscribers[Key] = this;
        _core.Subscribe(_process.LocalNow, lookback, onKnown: static () => { });
    }

    public void OnCursorResolved(SubscriptionOrigin origin)
    {
        _checker.OnCursorResolved(_process.History, _service.Now);
        if (origin is SubscriptionOrigin.New or SubscriptionOrigin.NewOrLost)
            _checker.OnStartedWithoutCursor(_process.History, _service.Now, hasWarned: origin == SubscriptionOrigin.NewOrLost);
        else if (origin == SubscriptionOrigin.Rewound)
            _checker.OnRewound();
    }

    public void OnBegun()
    {
        HasBegun = true;
        _service.WriteTrace(_process.History, $"{_checker.Kind} has begun");
        _checker.OnBegun(_process.History, _checker.Kind == SubscriptionKind.Named ? _subscribedAt : _service.Now, _service.Now);
    }

    void IReceiver.Receive(TopicMessage message, ReadObject read) => OnReceived(PublicationOf(read.Content), isMarked: false);

    void IReceiver.Receive(OwnObject own) => OnReceived(PublicationOf(own.Original.Content), isMarked: false);

    Instant ISubscriberHost.Enter() => _process.LocalNow;

    void ISubscriberHost.Exit() => RunPendingJobs();

    ReadObject? ISubscriberHost.Read(TopicMessage message)
    {
        var publication = _process.Application.Read(message)!;
        CheckLength(publication, message.Content.Length);
        return Handler.CanRead(publication, _process) ? new ReadObject(publication, Sender: null) : null;
    }

    public bool Handles(object content) => Handler.Handles?.Invoke(PublicationOf(content)) != false;

    ObjectStamp ISubscriberHost.NewStamp() => new(_service.Random.NextBits(), _process.Components.LogTime);

    IDisposable? ISubscriberHost.TraceArrival(TopicMessage message) => null;

    void ISubscriberHost.OnRefused(string reason) => _service.WriteTrace(_process.History, reason);

    void ISubscriberHost.OnClosed() => _service.WriteTrace(_process.History, $"{_checker.Kind} has ended");

    void ISubscriberHost.OnSettled(Job job, Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Parked)
            _checker.OnParked(PublicationOf(job));
        else if (outcome.Kind == OutcomeKind.Unreadable)
            _checker.OnRefusedAsUnreadable(_process.History, PublicationOf(job));
        else if (outcome.Kind == OutcomeKind.SingleRunBegins)
            _checker.OnSingleRun(_process.History, PublicationOf(job), outcome.IsLastAttempt, _service.Now);
    }

    /// <summary>Ignores the cancellation, to simulate the worst case.</summary>
    void ISubscriberHost.Cancel(Attempt attempt)
    {
    }

    void ISubscriberHost.OnSlotFreed() => _service.WriteTrace(_process.History, $"{_checker.Kind} gives up a hung handler");

    private Publication PublicationOf(Job job) =>
        job.Unread is { } message ? _process.Application.Read(message)! : PublicationOf(job.Object.Content);

    private Publication PublicationOf(object content)
    {
        if (content is not EnvelopeBody broadcast)
            return (Publication)content;

        var publication = _service.Processes[broadcast.Origin].Application.PublicationOf(broadcast)!;
        CheckLength(publication, broadcast.Payload.Length);
        return publication;
    }

    private void CheckLength(Publication message, int length)
    {
        if (length < message.Bytes)
            _service.RecordViolation("a subscriber gets whole messages", $"{_process.History} gets {message}");
    }

    private void OnGap(LogGap gap)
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

    private void OnReceived(Publication message, bool isMarked)
    {
        _subscriber.Deliveries.Add((message, isMarked));
        _service.WriteTrace(_process.History, $"{_checker.Kind} gets {message}{(isMarked ? ", marked" : "")}");
        _checker.OnReceived(_process.History, message, isMarked, _service.Now);
    }

    private void RunPendingJobs()
    {
        while (!_process.HasEnded && _core.HasWork && _core.Take(previous: null, _process.LocalNow) is { } attempt)
        {
            if (attempt.Job.Gap is { } gap)
                OnGap(gap);
            else if (_core.TryRead(attempt))
                Begin(attempt, PublicationOf(attempt.Job));
        }

        if (_core.NextDeadline >= _timerDueAt)
            return;

        var due = _timerDueAt = _core.NextDeadline;
        _process.DoAfter(Instant.Max(due, _process.LocalNow) - _process.LocalNow, () =>
        {
            _timerDueAt = _timerDueAt == due ? Instant.Never : _timerDueAt;
            _core.Advance();
        });
    }

    private void Begin(Attempt attempt, Publication message)
    {
        if (!Handles(message))
        {
            if (message.Copies is not null)
                _checker.OnUnhandled(message);
            _core.Decline(attempt, new Outcome(OutcomeKind.Unwanted));
            _core.OnSubscriberMovedOn(attempt);
            return;
        }

        OnReceived(message, attempt.MayBeRepeatedAt(_process.LocalNow));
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
        _process.DoAfter(reaction.Duration ?? _subscriber.HandlingTime, () =>
        {
            _service.WriteTrace(_process.History, $"{_checker.Kind} {reaction.Outcome} {message}");
            switch (reaction.Outcome)
            {
                case AttemptOutcome.Confirms:
                    _subscriber.Confirmed.Add(message);
                    _checker.OnConfirmed(_process.History, message, _service.Now);
                    _core.Confirm(attempt);
                    break;
                case AttemptOutcome.EndsProcess:
                    _process.End(isGraceful: false);
                    _service.HandlerCrashed?.Invoke(_process.Node);
                    return;
                case AttemptOutcome.Hangs when Handler.React(message, attempt.Number).Outcome == AttemptOutcome.Hangs:
                    End(attempt, message, reaction with { Duration = TimeSpan.FromSeconds(10) });
                    return;
                case AttemptOutcome.Throws or AttemptOutcome.Hangs:
                    _core.Fail(attempt, "The handler has thrown.", pause: null);
                    break;
                case AttemptOutcome.Postpones:
                    _core.Fail(attempt, "The handler has asked for another attempt.", reaction.RetryDelay);
                    break;
                case AttemptOutcome.Parks:
                    _core.Park(attempt, "The handler has parked it.");
                    break;
            }

            _core.OnSubscriberMovedOn(attempt);
        });
    }
}
