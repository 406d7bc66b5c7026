using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Drops the answers to the single messages of a pack. Its sender expects only one, and one for each message could overflow the link.
/// </summary>
internal sealed class WithoutAnswers(IPeerOutput output) : IPeerOutput
{
    public static Turn Of(Turn turn) => turn with { Output = new WithoutAnswers(turn.Output) };

    public void Send(Contact to, Frame frame)
    {
        if (frame is not (AckFrame or DeclineFrame))
            output.Send(to, frame);
    }

    public void Signal(PeerSignal signal) => output.Signal(signal);

    public void Deliver(EnvelopeBody body, int hops) => output.Deliver(body, hops);
}
