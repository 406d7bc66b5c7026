using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>A subscriber of a node, across all restarts of the node.</summary>
internal sealed class SimulatedSubscriber(
    SimulatedService service, ServiceNode node, SubscriptionKind kind, string topic, TimeSpan lookback, SimulatedHandler handler)
{
    /// <summary>The name of every simulated subscription and group.</summary>
    public const string Name = "checked";

    private SubscriptionChecker? _checker;
    private SubscriberInstance? _instance;

    /// <summary>The time that the subscriber needs for each message, unless its handler specifies another.</summary>
    public TimeSpan HandlingTime { get; set; }

    /// <summary>The handler. A change of its rules takes effect after the node's next restart, and other changes immediately.</summary>
    public SimulatedHandler Handler { get; set; } = handler;

    public List<(Publication Message, bool IsMarked)> Deliveries { get; } = [];

    public List<Publication> Confirmed { get; } = [];

    public List<LogGap> Gaps { get; } = [];

    /// <summary>Whether the subscription has started in the node's latest process.</summary>
    public bool HasBegun => _instance?.HasBegun == true;

    public bool IsNamed => kind == SubscriptionKind.Named;

    public SubscriptionKey Key => new(topic, Name) { IsGroup = kind == SubscriptionKind.Group };

    public void Start(SimulatedProcess process)
    {
        _checker = kind switch
        {
            SubscriptionKind.Group => service.GroupCheckerOf(topic),
            SubscriptionKind.Plain => service.History.AddSubscription(kind, $"the plain subscription of {process.History}", topic),
            _ => _checker ?? service.History.AddSubscription(kind, $"the named subscription of {node}", topic),
        };
        _checker.KeyOf = Handler.KeyOf;
        _instance = new SubscriberInstance(service, process, this, _checker);
        process.Do(() => _instance.Subscribe(lookback));
    }
}

/// <summary>The application's code in a subscriber. By default it is an actor that confirms every message.</summary>
internal sealed record SimulatedHandler
{
    /// <summary>The handler's rules, or null for the rules of an actor subscriber.</summary>
    public HandlerRules? Rules { get; init; }

    /// <summary>An object that the handler publishes before it confirms. If that fails, the attempt fails.</summary>
    public (string Topic, int Bytes)? Publishes { get; init; }

    /// <summary>Returns the key by which a message is ordered. Null if there are no keys.</summary>
    public Func<MessageHistory, int>? KeyOf { get; init; }

    /// <summary>Whether there is a handler for a message's type. If this is set, handlers for further types could join.</summary>
    public Func<Publication, bool>? Handles { get; init; }

    public Func<Publication, SimulatedProcess, bool> CanRead { get; init; } = static (_, _) => true;

    /// <summary>Decides the outcome of an attempt, given the message and the attempt number.</summary>
    public Func<Publication, int, Reaction> React { get; init; } = static (_, _) => default;
}

/// <summary>How and when a simulated handler ends an attempt.</summary>
/// <param name="Outcome">The outcome of the attempt.</param>
/// <param name="Duration">The duration of the attempt, or null for the subscriber's usual handling time.</param>
internal readonly record struct Reaction(AttemptOutcome Outcome, TimeSpan? Duration = null)
{
    /// <summary>The delay that a handler which <see cref="AttemptOutcome.Postpones"/> asks for.</summary>
    public TimeSpan RetryDelay { get; init; }
}

internal enum AttemptOutcome
{
    Confirms,
    Throws,
    Parks,

    /// <summary>The handler asks for another attempt after a delay of its choice.</summary>
    Postpones,

    /// <summary>The handler moves on to the next message without confirming or failing this one.</summary>
    Forgets,

    /// <summary>The handler does not return for as long as it would react so. Then it throws.</summary>
    Hangs,

    EndsProcess,
}
