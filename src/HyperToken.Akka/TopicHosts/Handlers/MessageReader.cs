using Akka.Event;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Subscribers;
using Newtonsoft.Json.Linq;

namespace HyperToken.TopicHosts;

/// <summary>
/// Takes the messages of its types from a subscriber, one after the other. It reports gaps, and settles objects of other types.
/// </summary>
internal sealed class MessageReader<T>(SubscriberHost subscriber, Action<SubscriptionGap>? onGap)
{
    private const int MaxWarnings = 16;

    private readonly HashSet<Type> _warnedTypes = [];
    private Attempt? _last;

    /// <summary>Whether asking for the next message confirms the previous one. True for a subscription without a name or a group.</summary>
    public bool AutoConfirms { get; init; }

    /// <summary>Returns the next message, or null when the subscription has ended. Exceptions of the gap callback propagate.</summary>
    public ValueTask<Confirmable<T>?> NextAsync() => NextAsync(static (host, attempt) => new Confirmable<T>(host, attempt));

    /// <inheritdoc cref="NextAsync()"/>
    public async ValueTask<TMessage?> NextAsync<TMessage>(Func<SubscriberHost, Attempt, TMessage> wrap)
        where TMessage : class
    {
        if (AutoConfirms && _last is { AwaitsOutcome: true })
            subscriber.Core.Confirm(_last);

        while ((_last = await subscriber.TakeAsync(_last).ConfigureAwait(false)) is { } attempt)
        {
            if (!subscriber.Core.TryRead(attempt))
                continue;
            if (attempt.Job.Gap is { } gap)
                onGap?.Invoke(SubscriptionGap.Of(subscriber.Key, gap));
            else if (attempt.Job.Object.Content is T && subscriber.Setup.Types.Includes(attempt.Job.Object.Content))
                return wrap(subscriber, attempt);
            else
                SettleOtherType(attempt);
        }

        return null;
    }

    private bool IsDurable(string topic) => subscriber.Context.Node.Routes.Of(topic).Durable is not null;

    private void SettleOtherType(Attempt attempt)
    {
        var types = subscriber.Setup.Types;
        var type = UntakenObject.TypeOf(attempt.Job.Object.Content);
        var topic = attempt.Job.Topic;
        var isNamedOrGroup = subscriber.Key is { Name.Length: > 0, IsTransient: false };
        if (isNamedOrGroup && types.NamesakeOf(type) is { } own)
        {
            // The remedy comes first, because a cause is truncated.
            subscriber.Core.Park(
                attempt,
                $"Share one class, or give both the same [StableName]: it is a {type} of {type.Assembly.GetName().Name}, " +
                $"but the handler reads {own} of {own.Assembly.GetName().Name}.");
            return;
        }

        // JSON without a type name may well be what the handler waits for, and a durable topic would delete it once it is confirmed.
        if (isNamedOrGroup && attempt.Job.Object.Content is JToken && IsDurable(topic))
        {
            subscriber.Core.Decline(attempt, Outcome.Unreadable);
            subscriber.Context.Runtime.LimitLog.WarnOf(
                nameof(JToken),
                $"Subscription {subscriber.Key} parks a message whose JSON names no type, unless a member reads {type.Name}. "
                + "Its publisher should wrap it in a record.");
            return;
        }

        subscriber.Core.Decline(attempt, new Outcome(OutcomeKind.Unwanted) { TypesId = types.Id });

        // On a durable topic, the log keeps the message, and warns unless another subscription handles it.
        if (isNamedOrGroup && !IsDurable(topic) && _warnedTypes.Count < MaxWarnings && _warnedTypes.Add(type))
        {
            Logging.GetLogger(subscriber.Context.Runtime.System, typeof(Subscriber)).Warning(
                "Subscription {Subscription} reads {Wanted}, and so confirms each {Type} unhandled{Unless}",
                subscriber.Key, types == MessageTypes.All ? typeof(T) : (object)types, type,
                subscriber.Key.IsGroup ? ", unless another member reads it" : "");
        }
    }
}
