using Akka.Actor;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <content>Objects for actors that have registered under a name.</content>
public sealed partial class HyperTokenTopics
{
    /// <summary>Registers an actor under its path without the address, such as <c>/user/worker</c>.</summary>
    public void Register(IActorRef actor)
    {
        ArgumentNullException.ThrowIfNull(actor);
        Register(actor.Path.ToStringWithoutAddress(), actor);
    }

    /// <summary>Registers an actor under a name until it stops. Several actors, on any nodes, may share a name.</summary>
    public void Register(string name, IActorRef actor) => Tell(SubscriptionOf(ActorName(name), actor));

    /// <summary>Like <see cref="Register(string, IActorRef)"/>. Completes when the other nodes know the name.</summary>
    public Task RegisterAsync(string name, IActorRef actor) => RequestAsync(SubscriptionOf(ActorName(name), actor));

    /// <summary>Ends a registration. Completes after the last delivery. Objects in flight go to other actors of that name.</summary>
    public Task UnregisterAsync(string name, IActorRef actor) => RemoveAsync(ActorName(name), actor);

    /// <summary>
    /// Sends an object to one of the actors with a name, round-robin. It arrives at most once: a partition delays it, and it is lost if the
    /// receiving node crashes.
    /// </summary>
    /// <param name="name">The name or the path.</param>
    /// <param name="message">The object.</param>
    /// <returns>False if no actor has that name.</returns>
    /// <inheritdoc cref="PublishAsync" path="/exception"/>
    public Task<bool> SendAsync(string name, object message) => SendAsync(name, message, default);

    /// <summary>Does the same as <see cref="SendAsync(string, object)"/>, with options.</summary>
    public Task<bool> SendAsync(string name, object message, SendOptions options) =>
        SendAsync(options.PrefersThisNode ? TopicRoute.OwnActorOrOne : TopicRoute.OneActor, name, message, options);

    /// <summary>Sends an object to all actors with a name.</summary>
    /// <inheritdoc cref="SendAsync(string, object)"/>
    public Task<bool> SendToAllAsync(string name, object message) => SendToAllAsync(name, message, default);

    /// <summary>Does the same as <see cref="SendToAllAsync(string, object)"/>, with options.</summary>
    public Task<bool> SendToAllAsync(string name, object message, SendOptions options) =>
        SendAsync(options.SkipsThisNode ? TopicRoute.OtherNodesActors : TopicRoute.AllActors, name, message, options);

    private static Registration ActorName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new Registration(RegistrationKind.Actor, name);
    }

    private async Task<bool> SendAsync(TopicRoute route, string name, object message, SendOptions options)
    {
        var sender = options.Sender ?? ActorCell.GetCurrentSelfOrNoSender();
        var nodes = await RouteAsync(route, ActorName(name).Name, message, sender, options.EndsWhenAccepted).ConfigureAwait(false);
        return nodes > 0 || options.EndsWhenAccepted;
    }
}

/// <summary>Says how an object is sent to the actors with a name.</summary>
public readonly record struct SendOptions
{
    /// <summary>The sender that the receivers see; by default the calling actor, as with <c>Tell</c>.</summary>
    public IActorRef? Sender { get; init; }

    /// <summary>Whether <c>SendAsync</c> chooses an actor of this node, if there is one.</summary>
    public bool PrefersThisNode { get; init; }

    /// <summary>Whether <c>SendToAllAsync</c> leaves out the actors of this node.</summary>
    public bool SkipsThisNode { get; init; }

    /// <summary>
    /// Whether the call completes at once while the send buffer has capacity, as <c>PublishAsync</c> does. That is much faster for a caller
    /// that awaits each call. The result is then true, even if no actor has the name.
    /// </summary>
    public bool EndsWhenAccepted { get; init; }
}
