using HyperToken.Messaging.Handlers;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Log;

/// <summary>The settings of a peer's log. <c>hypertoken.log</c> in <c>reference.conf</c> explains them.</summary>
internal sealed record LogSettings
{
    public string? Path { get; init; }

    public TimeSpan KeepFor { get; init; } = TimeSpan.FromDays(1);

    public long KeepBytes { get; init; } = 1L << 30;

    public bool Sync { get; init; } = true;

    public IReadOnlyList<DurableDeclaration> DurableTopics { get; init; } = [];

    public string NodeName { get; init; } = "";

    /// <summary>The user's limit on a subscription's messages, counted from its oldest unconfirmed one; null if none is set.</summary>
    public int? MaxUnconfirmed { get; init; }

    /// <summary>The maximum number of unconfirmed messages of a subscriber that is an actor or an Akka stream.</summary>
    public int SubscriberWindow => MaxUnconfirmed ?? 64;

    public TimeSpan ConfirmTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public bool DetectOutages { get; init; } = true;

    /// <summary>The time to drain that the user has set, if any. A starting peer derives <see cref="DrainTimeout"/> from it.</summary>
    public TimeSpan? WantedDrainTimeout { get; init; }

    /// <summary>
    /// An actor may collect several messages before it confirms them. It needs a time-out, because it loses them silently if it crashes.
    /// </summary>
    public HandlerRules ActorRules => new() { MaxUnconfirmed = SubscriberWindow, Timeout = ConfirmTimeout };

    /// <summary>The number of messages that may wait in the log for failed ones with their keys. Each adds to the cursor.</summary>
    public int MaxDeferred { get; init; } = DeferredMessages.MaxDeferred;

    /// <summary>The number of messages that may wait for their retries. Each adds to the cursor.</summary>
    public int MaxFailing { get; init; } = DeliveryWindow.MaxFailing;

    public TimeSpan GapTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public int ReplayBytesPerSecond { get; init; } = 16 << 20;

    /// <summary>How long a stream is remembered: longer than its messages are kept, so that their loss can be reported.</summary>
    public TimeSpan RememberStreamsFor => KeepFor + TimeSpan.FromDays(1);

    /// <summary>How long the handlers of a stopping subscription may still confirm.</summary>
    public TimeSpan DrainTimeout { get; init; } = GracefulStop.DefaultDrainTime;

    /// <summary>The time-out for a graceful stop, which drains and then saves the cursor.</summary>
    public TimeSpan StopTimeout => DrainTimeout + GracefulStop.SaveTime;

    /// <summary>The number of messages that a group's dispatcher reads ahead.</summary>
    public int GroupWindow { get; init; } = DeliveryWindow.MaxOpen;

    /// <summary>Returns a subscriber's rules as they apply on this node.</summary>
    public HandlerRules Restrict(HandlerRules rules) => DetectOutages ? rules : rules with { DetectsOutages = false };
}
