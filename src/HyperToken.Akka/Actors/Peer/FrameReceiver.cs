using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>
/// Decodes incoming frames for the <see cref="PeerComponent"/>, inside the peer's actor. It closes a link that delivers an invalid frame.
/// </summary>
internal sealed class FrameReceiver(
    PeerComponent peer, PeerLinks links, PeerProtocols protocols, int maxFrameBytes, IPeerObserver? observer, IPeerOutput output,
    LimitLog limitLog)
{
    private readonly Dictionary<FrameError, long> _errorCounts = [];

    /// <summary>The number of rejected frames for each kind of error.</summary>
    public IReadOnlyDictionary<FrameError, long> ErrorCounts => _errorCounts;

    /// <summary>The frame that the core is handling now, and so the source of any message that it delivers.</summary>
    public (Contact From, Frame Frame)? Current { get; private set; }

    public void Receive(ILink link, in EncodedFrame bytes, Instant now)
    {
        link.OnConsumed(bytes, now);
        if (link.IsFaulty)
            return;

        var error = FrameCodec.TryDecode(bytes, maxFrameBytes, out var frame);
        if (error == FrameError.UnknownKind)
            error = protocols.TryDecode(bytes, out frame);

        if (ContactIn(frame) is { } contact)
        {
            // Follow returns the newer of the two contacts, or null if the received one has another id or a bad signature.
            if (link.Remote.Follow(contact) is { } remote)
                link.OnRemoteContactChanged(remote);
            else
                error = contact.Id == link.Remote.Id ? FrameError.Forged : FrameError.Malformed;
        }

        // Others may have forgotten it, and would deliver it again if this peer forwarded it. Repair fetches it if it is still retained.
        if (frame?.Payload is { } late && links.HasSleptThrough(link))
        {
            peer.Counters.TooOld += late.Envelope.Count;
            return;
        }

        if (error == FrameError.None)
        {
            observer?.FrameReceived(frame!, bytes.Length);
            Current = (link.Remote, frame!);
            var verdict = peer.Receive(link.Remote, frame!, now, output, link.Trust);
            Current = null;
            if (verdict is FrameVerdict.Malformed or FrameVerdict.Forged)
                error = verdict == FrameVerdict.Forged ? FrameError.Forged : FrameError.Malformed;
            else if (frame!.Payload is { } broadcast)
                observer?.ReportReceived(broadcast, verdict == FrameVerdict.DuplicatePayload);
            else if (frame is ProtocolFrame other)
                protocols.OnFrame(link, other, bytes.Length);
        }

        if (error != FrameError.None)
            Reject(link, error);
    }

    public void Reject(ILink link, FrameError error)
    {
        _errorCounts[error] = _errorCounts.GetValueOrDefault(error) + 1;
        if (error == FrameError.Oversized)
        {
            limitLog.WarnOfLimit(
                "hypertoken.max-frame", "a link is closed that has delivered a larger frame. Compare broadcast.max-whole on all peers");
        }

        links.Close(link, LinkCloseReason.Faulty);
    }

    /// <summary>Returns the sender's updated contact record, if the frame has one.</summary>
    private static Contact? ContactIn(Frame? frame) => frame switch
    {
        HelloFrame hello => hello.Contact,
        AnnounceFrame announce => announce.Contact,
        _ => null,
    };
}
