using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>Asks the owner of the links to dial a neighbour's address. It always responds with <see cref="DialBackEnded"/>.</summary>
internal sealed record DialBackWanted(Contact Asker, DialBackFrame Request) : PeerSignal;

internal sealed record DialBackEnded(DialBackWanted Wanted, DialBackOutcome Outcome) : PeerSignal;

/// <summary>Other peers have tried to dial this one. The signal repeats with every check.</summary>
/// <param name="Reachability">What follows from their answers.</param>
/// <param name="Witnesses">The peers that have failed to dial it. They are ready to accept it as a leaf.</param>
internal sealed record ReachabilityMeasured(OwnReachability Reachability, IReadOnlyList<Contact> Witnesses) : PeerSignal;

internal enum OwnReachability
{
    Dialable,

    /// <summary>The peer cannot be dialled, so it becomes a leaf.</summary>
    Leaf,

    /// <summary>The peer cannot be dialled, but must not become a leaf. It keeps links to its neighbours open instead.</summary>
    UndialableServer,
}
