using HyperToken.Overlay.Handlers;
using HyperToken.Overlay.Log;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>A subscriber of a node over all its lives.</summary>
internal sealed class SimulatedSubscriber(
    Service service, ServiceNode node, SubscriptionKind kind, string topic, TimeSpan ago, SimulatedHandler handler)
{
    public const string Name = "checked";

    private SubscriptionChecker? _checker;
    private SubscriberLife? _life;

    /// <summary>The time that it needs for each message, unless its handler says otherwise.</summary>
    public TimeSpan Work { get; set; }

    /// <summary>Its rules count from the node's next life on, and the rest at once.</summary>
    public SimulatedHandler Handler { get; set; } = handler;

    public List<(Publication Message, bool IsMarked)> Deliveries { get; } = [];

    public List<Publication> Confirmed { get; } = [];

    public List<LogGap> Gaps { get; } = [];

    /// <summary>Whether the subscription has begun in the node's latest life.</summary>
    public bool HasBegun => _life?.HasBegun == true;

    public SubscriptionKey Key => new(topic, Name) { IsGroup = kind == SubscriptionKind.Group };

    public void Start(NodeLife life)
    {
        _checker = kind switch
        {
            SubscriptionKind.Group => service.Group,
            SubscriptionKind.Plain => service.History.Add(kind, $"the plain subscription of {life.History}", topic),
            _ => _checker ?? service.History.Add(kind, $"the named subscription of {node}", topic),
        };
        _checker.KeyOf = Handler.KeyOf;
        _life = new SubscriberLife(service, life, this, _checker);
        life.Do(() => _life.Subscribe(ago));
    }
}

/// <summary>The application's code in a subscriber. By default it is an actor that confirms every message.</summary>
internal sealed record SimulatedHandler
{
    /// <summary>Null for those of an actor.</summary>
    public HandlerRules? Rules { get; init; }

    /// <summary>Returns the key by which a message is ordered. Null if there are no keys.</summary>
    public Func<MessageHistory, int>? KeyOf { get; init; }

    public Func<Publication, NodeLife, bool> CanRead { get; init; } = static (_, _) => true;

    /// <summary>Decides what an attempt with a number comes to.</summary>
    public Func<Publication, int, Reaction> React { get; init; } = static (_, _) => default;
}

/// <summary>Says how a simulated handler ends an attempt, and when.</summary>
/// <param name="End">How it ends.</param>
/// <param name="Takes">The time until then, or null for the usual one.</param>
internal readonly record struct Reaction(HandlerEnd End, TimeSpan? Takes = null);

internal enum HandlerEnd
{
    Confirms,
    Throws,
    Parks,

    /// <summary>It goes on to the next message without a word.</summary>
    Forgets,
}
