using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// A protocol that runs inside <see cref="PeerComponent"/>, with frames and deadlines of its own: broadcasts, repair, claims and so on.
/// <see cref="PeerFeatures"/> lists them all.
/// </summary>
internal interface IPeerFeature
{
    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    Instant NextDeadline { get; }

    /// <summary>Does everything that is due.</summary>
    void Advance(Turn turn);

    /// <summary>Handles one of this feature's frames. Returns false if it is invalid, which is the sender's fault.</summary>
    bool OnFrame(Contact from, Frame frame, Turn turn) => true;

    /// <summary>Handles one of this feature's frames that could not be sent, because the contact is unreachable.</summary>
    void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
    }

    /// <summary>Handles a signal from another component, unless <see cref="PeerFeatures.IsRelevant"/> rejects it.</summary>
    void OnSignal(PeerSignal signal, Turn turn)
    {
    }
}
