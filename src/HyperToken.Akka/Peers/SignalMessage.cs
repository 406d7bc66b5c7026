using HyperToken.Overlay.Peer;

namespace HyperToken.Peers;

/// <summary>
/// Carries a signal from one actor of a peer to another. Signals belong to the protocol, which does not know Akka.NET, so they cannot say
/// themselves that they never leave the process and need not be serialized.
/// </summary>
internal sealed record SignalMessage(PeerSignal Signal) : IInternalMessage;
