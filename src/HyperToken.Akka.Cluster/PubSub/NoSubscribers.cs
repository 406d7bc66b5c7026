using Akka.Actor;

namespace HyperToken.Clustering.PubSub;

/// <summary>
/// The recipient of a dead letter that had no subscribers. Akka.NET logs that a recipient "may have terminated", so this one prints itself
/// as the subscribers. It equals the mediator, because applications recognize the mediator's dead letters by that.
/// </summary>
internal sealed class NoSubscribers(IActorRef mediator, string name) : MinimalActorRef
{
    public override ActorPath Path => mediator.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)mediator).Provider;

    /// <summary>Includes the word that Akka.NET's mediator logs, for which operators search.</summary>
    public override string ToString() => $"the subscribers of '{name}' (no subscribers found: DeadLetterWithNoSubscribers)";

    protected override void TellInternal(object message, IActorRef sender) => mediator.Tell(message, sender);
}
