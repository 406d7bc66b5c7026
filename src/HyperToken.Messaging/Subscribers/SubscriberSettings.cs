using HyperToken.Messaging.Handlers;

namespace HyperToken.Messaging.Subscribers;

/// <summary>The configuration of one <see cref="Subscriber"/>.</summary>
/// <param name="Rules">The concurrency, retry and time-out rules.</param>
/// <param name="Window">The maximum number of queued and unconfirmed messages, outside a group.</param>
internal record SubscriberSettings(HandlerRules Rules, int Window)
{
    /// <summary>The key that all messages share when the order is strict.</summary>
    private static readonly object StrictOrderKey = new();

    /// <summary>Whether handlers for further types can join.</summary>
    public bool IsShareable { get; init; }

    /// <summary>Returns the key by which an object is ordered. Null if there are no keys.</summary>
    public Func<object, object?>? OrderBy { get; init; }

    /// <summary>Whether no message may overtake another, not even one that has failed.</summary>
    public bool IsStrictlyOrdered { get; init; }

    public object? OrderingKeyOfGap => IsStrictlyOrdered ? StrictOrderKey : null;

    public object? OrderingKeyOf(object content) => IsStrictlyOrdered ? StrictOrderKey : OrderBy?.Invoke(content);
}
