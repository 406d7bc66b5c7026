using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;

namespace HyperToken.TopicHosts;

/// <summary>A method of the application for one type of message.</summary>
/// <param name="Type">The type.</param>
/// <param name="Wrap">Creates the message for <paramref name="HandleAsync"/>.</param>
/// <param name="HandleAsync">The method.</param>
/// <param name="OnGap">The application's callback for gaps, if any.</param>
internal sealed record TypedHandler(
    Type Type,
    Func<SubscriberHost, Attempt, Confirmable> Wrap,
    Func<Confirmable, CancellationToken, Task> HandleAsync,
    Action<SubscriptionGap>? OnGap)
{
    public static TypedHandler Of<T>(Func<Confirmable<T>, CancellationToken, Task> handler, Action<SubscriptionGap>? onGap) =>
        new(
            typeof(T),
            static (host, attempt) => new Confirmable<T>(host, attempt),
            (message, stop) => handler((Confirmable<T>)message, stop),
            onGap);
}

/// <summary>A handler, and the subscription that it asks for.</summary>
/// <param name="Handler">The handler.</param>
/// <param name="Key">Null without a name or a group.</param>
/// <param name="Setup">What the handler's own options amount to.</param>
/// <param name="CreateSubscriber">Creates a subscriber for that subscription.</param>
internal sealed record HandlerRequest(
    TypedHandler Handler, SubscriptionKey? Key, SubscriberSetup Setup, Func<SubscriberSetup, SubscriberHost> CreateSubscriber);
