using HyperToken.Configuration;
using HyperToken.Runtime;

namespace HyperToken.Transport;

/// <summary>The constructor arguments of a <see cref="TransportActor"/>.</summary>
/// <param name="Settings">The peer's settings.</param>
/// <param name="Memory">Has the strategy and the role, which decide whether an idle link stays.</param>
/// <param name="Network">Connects the peers of this actor system.</param>
/// <param name="Diallers">Open connections to other processes.</param>
/// <param name="Authentication">Null if the peer has no key.</param>
/// <param name="RandomSeed">Seeds the back-off of dials.</param>
internal sealed record TransportSetup(
    HyperTokenSettings Settings,
    PeerMemory Memory,
    InProcessNetwork Network,
    IReadOnlyList<IDialler> Diallers,
    PeerAuthentication? Authentication,
    ulong RandomSeed);
