using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Reachability;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>Asks the owner of the links to dial a neighbour's address. It always responds with <see cref="DialBackEnded"/>.</summary>
internal sealed record DialBackWanted(Contact Asker, DialBackFrame Request) : PeerSignal;

internal sealed record DialBackEnded(DialBackWanted Wanted, DialBackOutcome Outcome) : PeerSignal;

/// <summary>A witness has opened a new connection to this peer, has proven its id, and has sent this nonce.</summary>
internal sealed record DialBackReceived(PeerId Witness, ulong Nonce) : PeerSignal;

/// <summary>The host reports the addresses of its machine, at the start and after each change.</summary>
internal sealed record MachineChanged(Machine Machine) : PeerSignal;

/// <summary>The peer's contact record should have this address. The signal repeats with every check.</summary>
/// <param name="Address">The address.</param>
/// <param name="IsProvisional">Whether it rests on a single neighbour.</param>
internal sealed record AddressFound(string Address, bool IsProvisional) : PeerSignal
{
    /// <summary>
    /// Whether the record needs a new version even if it has this address, because the peer is about to replace its links.
    /// </summary>
    public bool HasLocalAddressChanged { get; init; }

    public bool Outdates(Contact self) => HasLocalAddressChanged || Address != self.ListeningAddress;
}

/// <summary>The machine has lost the IP address that the links use, so the owner of the links has to close them.</summary>
internal sealed record LocalAddressLost : PeerSignal;

/// <summary>The peer has asked others to dial it, and has no verdict yet. Busy witnesses can withhold that for minutes.</summary>
internal sealed record ReachabilityInDoubt : PeerSignal;

/// <summary>Other peers have tried to dial this one. The signal repeats with every check.</summary>
/// <param name="Reachability">What follows from their answers.</param>
/// <param name="Witnesses">The peers that have failed to dial it, and that it can dial. They are ready to accept it as a leaf.</param>
internal sealed record ReachabilityMeasured(OwnReachability Reachability, IReadOnlyList<Contact> Witnesses) : PeerSignal;

internal enum OwnReachability
{
    Dialable,

    /// <summary>At least half of its neighbours can dial the peer. It stays a server, and keeps links to the others open.</summary>
    PartlyDialable,

    /// <summary>Most neighbours cannot dial the peer, so it becomes a leaf.</summary>
    Leaf,

    /// <summary>The same, but others depend on the peer. It stays a server, and keeps links to its neighbours open.</summary>
    UndialableServer,
}
