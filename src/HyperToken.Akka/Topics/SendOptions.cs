using Akka.Actor;

namespace HyperToken.Topics;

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

    /// <summary>Whether the call waits out back-pressure instead of failing. The caller then has to bound what waits.</summary>
    internal bool WaitsIndefinitely { get; init; }
}
