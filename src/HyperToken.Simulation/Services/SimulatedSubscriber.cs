using HyperToken.Overlay;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wiring;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>A subscriber of a node over all its lives.</summary>
internal sealed class SimulatedSubscriber(Service service, ServiceNode node, SubscriptionKind kind, string topic, TimeSpan ago)
{
    public const string Name = "checked";

    private SubscriptionChecker? _checker;
    private SubscriberLife? _life;

    /// <summary>The time that it needs for each message.</summary>
    public TimeSpan Work { get; set; }

    public List<(Publication Message, bool IsMarked)> Deliveries { get; } = [];

    public List<LogGap> Gaps { get; } = [];

    /// <summary>Whether the subscription has begun in the node's latest life.</summary>
    public bool HasBegun => _life?.HasBegun == true;

    public void Start(NodeLife life)
    {
        _checker = kind switch
        {
            SubscriptionKind.Group => service.Group,
            SubscriptionKind.Plain => service.History.Add(kind, $"the plain subscription of {life.History}", topic),
            _ => _checker ?? service.History.Add(kind, $"the named subscription of {node}", topic),
        };
        _life = new SubscriberLife(
            service, life, this, _checker, new SubscriptionKey(topic, Name) { IsGroup = kind == SubscriptionKind.Group });
        life.Do(() => _life.Subscribe(ago));
    }
}

/// <summary>A subscriber in one process. Like an actor it has a mailbox, and handles one message at a time.</summary>
internal sealed class SubscriberLife(
    Service service, NodeLife life, SimulatedSubscriber subscriber, SubscriptionChecker checker, SubscriptionKey key)
{
    private readonly Queue<Action> _mailbox = [];
    private Instant _subscribedAt;
    private bool _isBusy;

    public bool HasBegun { get; private set; }

    public void Subscribe(TimeSpan ago)
    {
        _subscribedAt = service.Now;
        var self = new HostRef(this);
        if (key.Topic.Length > 0)
        {
            life.Parts.StartTopics();
            var to = checker.Kind switch
            {
                SubscriptionKind.Plain => new Registration(RegistrationKind.Topic, key.Topic),
                SubscriptionKind.Named => new Registration(RegistrationKind.Named, key.Topic, key.Name),
                _ => new Registration(RegistrationKind.Member, key.Topic, key.Name),
            };
            var begun = checker.Kind == SubscriptionKind.Named ? HostRef.None : SimulatedApplication.Then(() => OnBegun(service.Now));
            life.Parts.Signal(new AddSubscriber(to, self) { Caller = begun });
        }

        if (checker.Kind == SubscriptionKind.Named)
            life.Parts.Signal(new LogRequest(new StartSubscription(key, self, life.Clock, ago)));
        if (checker.Kind != SubscriptionKind.Plain)
            life.Application.Subscribers[key] = this;
    }

    public void Handle(SubscriberSignal signal)
    {
        switch (signal)
        {
            case SubscriptionBegun:
                OnBegun(_subscribedAt);
                break;
            case MessageDelivered { Message: var body } delivered:
                var message = service.Lives[body.Origin].Application.BroadcastOf(body)!;
                if (body.Payload.Length < message.Bytes)
                    service.Violate("a subscriber gets whole messages", $"{life.History} gets {message}");

                Receive(message, () => delivered.MayBeRepeated, new DeliverySettled(key, delivered.Delivery, DeliveryOutcome.Confirmed));
                break;
            case GapFound found:
                Receive(found.Gap);
                break;
        }
    }

    public void OnCursorSought(SubscriptionOrigin origin)
    {
        if (origin is SubscriptionOrigin.New or SubscriptionOrigin.NewOrLost)
            checker.OnBegunAnew(life.History, service.Now, hasWarned: origin == SubscriptionOrigin.NewOrLost);
    }

    /// <param name="message">The message.</param>
    /// <param name="isMarked">Reads its mark, which the handler does when it begins.</param>
    /// <param name="confirmation">The signal that confirms it, or null if it needs none.</param>
    public void Receive(Publication message, Func<bool> isMarked, NodeSignal? confirmation) => Enqueue(() =>
    {
        subscriber.Deliveries.Add((message, isMarked()));
        service.Note(life.History, $"{checker.Kind} gets {message}{(isMarked() ? ", marked" : "")}");
        checker.OnReceived(life.History, message, isMarked(), service.Now);
        _isBusy = true;
        life.DoAfter(subscriber.Work, () =>
        {
            checker.OnConfirmed(life.History, message, service.Now);
            if (confirmation is not null)
                life.Parts.Signal(confirmation);

            _isBusy = false;
            WorkOff();
        });
    });

    public void Receive(LogGap gap) => Enqueue(() =>
    {
        subscriber.Gaps.Add(gap);
        var publisher = gap.Publisher is { } id ? service.Lives.GetValueOrDefault(id)?.History : null;
        service.Note(life.History, $"{checker.Kind} hears of {gap} of {publisher}");
        checker.OnGap(life.History, new GapHistory(publisher, gap.Count) { First = publisher is null ? 0 : gap.First }, service.Now);
    });

    private void OnBegun(Instant since)
    {
        HasBegun = true;
        service.Note(life.History, $"{checker.Kind} has begun");
        checker.OnBegun(life.History, since, service.Now);
    }

    private void Enqueue(Action handle)
    {
        _mailbox.Enqueue(handle);
        WorkOff();
    }

    private void WorkOff()
    {
        while (!_isBusy && _mailbox.TryDequeue(out var handle))
            handle();
    }
}
