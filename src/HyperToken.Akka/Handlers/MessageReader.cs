using Akka.Event;

namespace HyperToken.Handlers;

/// <summary>
/// Takes the messages of one type from a subscriber, one after the other. It reports gaps, and confirms objects of other types.
/// </summary>
internal sealed class MessageReader<T>(Subscriber subscriber, Action<SubscriptionGap>? onGap)
{
    private const int MaxWarnings = 16;

    private readonly HashSet<Type> _warnedTypes = [];
    private Receipt? _last;

    /// <summary>Whether asking for the next message confirms the previous one. True for a subscription without a name or a group.</summary>
    public bool AutoConfirms { get; init; }

    /// <summary>Returns the next message, or null when the subscription has ended. Exceptions of the gap callback propagate.</summary>
    public async ValueTask<Confirmable<T>?> NextAsync()
    {
        if (AutoConfirms && _last is { Attempt.AwaitsOutcome: true })
            _last.Confirm();

        while ((_last = await subscriber.TakeAsync(_last).ConfigureAwait(false)) is { } receipt)
        {
            if (receipt.Gap is { } gap)
                onGap?.Invoke(gap);
            else if (receipt.Incoming.Content is T)
                return new Confirmable<T>(receipt);
            else
                ConfirmOtherType(receipt);
        }

        return null;
    }

    private void ConfirmOtherType(Receipt receipt)
    {
        receipt.Confirm();
        var isNamedOrGroup = subscriber.Key is { Name.Length: > 0, IsTransient: false };
        if (isNamedOrGroup && _warnedTypes.Count < MaxWarnings
            && receipt.Incoming.Content.GetType() is var type && _warnedTypes.Add(type))
        {
            Logging.GetLogger(subscriber.Peer.Extension.System, typeof(Subscriber)).Warning(
                "Subscription {Subscription} reads {Wanted}, and so confirms each {Type} unhandled", subscriber.Key, typeof(T), type);
        }
    }
}
