using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The output of a peer's components. The host (an actor, the simulator or a test) sends the frames over links, and passes the
/// signals to the components that <see cref="PeerWiring"/> names.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerOutput
{
    /// <summary>Sends a frame to a contact. The host opens a link if there is none.</summary>
    void Send(Contact to, Frame frame);

    /// <summary>Passes a signal to other components or to the application.</summary>
    void Signal(PeerSignal signal);

    /// <summary>Delivers a message to the application. Each message is delivered once.</summary>
    /// <param name="body">The message.</param>
    /// <param name="hops">The number of hops it made, at least 1.</param>
    void Deliver(EnvelopeBody body, int hops);
}

/// <summary>The result of processing a frame.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum FrameVerdict
{
    /// <summary>The frame was valid and did not contain a broadcast.</summary>
    Accepted = 0,

    /// <summary>The frame contained a broadcast that was new.</summary>
    NewPayload,

    /// <summary>The frame contained a broadcast that was received before, or was rejected through no fault of the sender.</summary>
    DuplicatePayload,

    /// <summary>The content was invalid. The host must close the link.</summary>
    Malformed,

    /// <summary>The frame contained a record that its peer has not signed. The host must close the link.</summary>
    Forged,
}
