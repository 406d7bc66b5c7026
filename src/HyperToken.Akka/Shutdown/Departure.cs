using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using HyperToken.Components;
using HyperToken.Overlay;
using HyperToken.Overlay.Wiring;
using HyperToken.Publishing;

namespace HyperToken.Peers;

/// <summary>Drives a <see cref="PeerDeparture"/> in the peer's actor, and remembers the caller that waits for it.</summary>
internal sealed class Departure(Publisher publisher, NodeParts parts)
{
    private readonly PeerDeparture _steps = new();
    private IActorRef? _caller;

    /// <inheritdoc cref="PeerDeparture.NextDeadline"/>
    public Instant NextDeadline => _steps.NextDeadline;

    /// <summary>Starts the departure.</summary>
    /// <param name="caller">The actor that waits for the peer to leave.</param>
    /// <param name="deadline">The time at which the peer leaves even if messages are unacknowledged.</param>
    public void Request(IActorRef caller, Instant deadline)
    {
        _caller = caller;
        _steps.Begin(deadline);
    }

    /// <summary>Records that the hand-over of the log to other peers has ended.</summary>
    public void OnHandedOver() => _steps.OnHandedOver();

    /// <summary>Fails the pending request when the peer crashes, so that the caller does not keep waiting.</summary>
    public void Fail(Status.Failure failure) => _caller?.Tell(failure);

    /// <summary>Advances the departure. Returns true once, when the peer should send its goodbye.</summary>
    public bool TryFinish(Instant now, [NotNullWhen(true)] out IActorRef? caller)
    {
        caller = null;

        // Wait while packs flow through the stream, so that the goodbye does not overtake them.
        if (_caller is null || publisher.IsFlowing)
            return false;
        if (_steps.TryBeginHandOver(hasLog: parts.Log is not null, publisher.IsAllSent, now))
            parts.HandOverLog();
        if (_steps.TryFinish(publisher.IsAllAcknowledged, now))
            (caller, _caller) = (_caller, null);

        return caller is not null;
    }
}
