using Akka.Event;
using HyperToken.Messaging.Handlers;

namespace HyperToken.Handlers;

/// <summary>
/// Takes the messages of its types from a subscriber, one after the other. It reports gaps, and settles objects of other types.
/// </summary>
internal sealed class MessageReader<T>(Subscriber subscriber, Action<SubscriptionGap>? onGap)
{
    private const int MaxWarnings = 16;

    private readonly HashSet<Type> _warnedTypes = [];
    private Receipt? _last;

    /// <summary>Whether asking for the next message confirms the previous one. True for a subscription without a name or a group.</summary>
    public bool AutoConfirms { get; init; }

    /// <summary>Returns the next message, or null when the subscription has ended. Exceptions of the gap callback propagate.</summary>
    public ValueTask<Confirmable<T>?> NextAsync() => NextAsync(static receipt => new Confirmable<T>(receipt));

    /// <inheritdoc cref="NextAsync()"/>
    public async ValueTask<TMessage?> NextAsync<TMessage>(Func<Receipt, TMessage> wrap)
        where TMessage : class
    {
        if (AutoConfirms && _last is { Attempt.AwaitsOutcome: true })
            _last.Confirm();

        while ((_last = await subscriber.TakeAsync(_last).ConfigureAwait(false)) is { } receipt)
        {
            if (!receipt.TryRead())
                continue;
            if (receipt.Gap is { } gap)
                onGap?.Invoke(gap);
            else if (receipt.Incoming.Content is T && subscriber.Setup.Types.Includes(receipt.Incoming.Content))
                return wrap(receipt);
            else
                SettleOtherType(receipt);
        }

        return null;
    }

    private void SettleOtherType(Receipt receipt)
    {
        var (types, type) = (subscriber.Setup.Types, receipt.Incoming.Content.GetType());
        var isNamedOrGroup = subscriber.Key is { Name.Length: > 0, IsTransient: false };
        if (isNamedOrGroup && types.NamesakeOf(receipt.Incoming.Content) is { } own)
        {
            // The remedy comes first, because a cause is truncated.
            receipt.Park(
                $"Share one class, or give both the same [StableName]: it is a {type} of {type.Assembly.GetName().Name}, " +
                $"but the handler reads {own} of {own.Assembly.GetName().Name}.");
            return;
        }

        receipt.Decline(new Outcome(OutcomeKind.Unwanted) { TypesId = types.Id });
        if (isNamedOrGroup && _warnedTypes.Count < MaxWarnings && _warnedTypes.Add(type))
        {
            Logging.GetLogger(subscriber.Peer.Extension.System, typeof(Subscriber)).Warning(
                "Subscription {Subscription} reads {Wanted}, and so confirms each {Type} unhandled{Unless}",
                subscriber.Key, types == MessageTypes.All ? typeof(T) : (object)types, type,
                subscriber.Key.IsGroup ? ", unless another member reads it" : "");
        }
    }
}
