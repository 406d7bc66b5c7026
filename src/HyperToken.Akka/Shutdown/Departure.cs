using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using HyperToken.Components;
using HyperToken.Overlay;
using HyperToken.Overlay.Wiring;
using HyperToken.Publishing;

namespace HyperToken.Peers;

/// <summary>Follows a <see cref="PeerDeparture"/> in the peer's actor, and remembers who waits for it.</summary>
internal sealed class Departure(Publisher publisher, NodeParts parts)
{
    private readonly PeerDeparture _steps = new();
    private IActorRef? _caller;

    /// <inheritdoc cref="PeerDeparture.NextDeadline"/>
    public Instant NextDeadline => _steps.NextDeadline;

    /// <summary>The peer is to leave.</summary>
    /// <param name="caller">Who waits for that.</param>
    /// <param name="latest">When it leaves in any case.</param>
    public void Request(IActorRef caller, Instant latest)
    {
        _caller = caller;
        _steps.Begin(latest);
    }

    public void OnHandedOver() => _steps.OnHandedOver();

    /// <summary>Nobody waits for a peer that has crashed meanwhile.</summary>
    public void Fail(Status.Failure failure) => _caller?.Tell(failure);

    /// <summary>Takes the next step. Returns true once, when it is time to say goodbye.</summary>
    public bool IsDue(Instant now, [NotNullWhen(true)] out IActorRef? caller)
    {
        caller = null;
        if (_caller is null || publisher.IsFlowing)
            return false;
        if (_steps.TryBeginHandOver(hasLog: parts.Log is not null, publisher.IsAllSent, now))
            parts.HandOverLog();
        if (_steps.IsDue(publisher.IsAllAcknowledged, now))
            (caller, _caller) = (_caller, null);

        return caller is not null;
    }
}
