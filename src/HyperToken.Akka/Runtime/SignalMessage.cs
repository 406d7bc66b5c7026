using HyperToken.Common;
using HyperToken.Overlay.Peer;

namespace HyperToken.Runtime;

/// <summary>
/// Carries a signal between the actors of a peer. The protocol does not reference Akka.NET, so signals cannot implement the marker
/// interface that exempts them from serialization.
/// </summary>
internal sealed record SignalMessage(PeerSignal Signal) : IInternalMessage;
