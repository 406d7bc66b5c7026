using HyperToken.Common;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>What the actors of the routing table, the lookups and the supernode role need of their peer.</summary>
/// <param name="Self">The contact record with which the peer has started.</param>
/// <param name="Settings">The settings of the protocol.</param>
/// <param name="Memory">The state from which they restart.</param>
/// <param name="Links">The peer's links.</param>
/// <param name="Clock">The peer's clock.</param>
internal sealed record ChildSetup(Contact Self, PeerSettings Settings, PeerMemory Memory, LinkBook Links, PeerClock Clock);
