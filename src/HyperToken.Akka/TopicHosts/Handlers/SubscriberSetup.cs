using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Subscribers;

namespace HyperToken.TopicHosts;

/// <summary>The configuration of one subscriber, with what only the application knows: its types, and a start by the wall clock.</summary>
internal sealed record SubscriberSetup(HandlerRules Rules, int Window) : SubscriberSettings(Rules, Window)
{
    public MessageTypes Types { get; init; } = MessageTypes.All;

    public SubscriptionStart Start { get; init; }

    public static SubscriberSetup OfActor(LogSettings settings) => new(settings.ActorRules, settings.SubscriberWindow);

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
