using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// A turn is the handling of one input: a frame, a signal, a request or a deadline. The parts of a peer pass it to each other.
/// </summary>
/// <param name="Neighbours">The peer's routing table and links.</param>
/// <param name="Now">The current time, which is constant during a turn.</param>
/// <param name="Output">Receives the resulting frames, signals and deliveries.</param>
internal readonly record struct Turn(PeerNeighbours Neighbours, Instant Now, IPeerOutput Output)
{
    /// <inheritdoc cref="IPeerOutput.Send"/>
    public void Send(Contact to, Frame frame) => Output.Send(to, frame);

    /// <inheritdoc cref="IPeerOutput.Signal"/>
    public void Signal(PeerSignal signal) => Output.Signal(signal);
}
