using HyperToken.Links;
using HyperToken.Metrics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Peers;

/// <content>The way of a frame: from its link to the core, and from there to further links and to the subscribers.</content>
internal sealed partial class PeerActor
{
    private void OnFrames(ILink link, EncodedFrame[] frames)
    {
        foreach (var bytes in frames)
        {
            OnFrame(link, bytes);
            PassOnSignals();
        }
    }

    private void OnFrame(ILink link, in EncodedFrame bytes)
    {
        link.Consumed(bytes, _now);
        if (link.IsFaulty)
            return;

        var error = FrameCodec.TryDecode(bytes, _blueprint.Settings.MaxFrameBytes, out var frame);
        if (ContactIn(frame) is { } contact)
        {
            if (link.Remote.Follow(contact) is { } remote)
                link.RemoteChanged(remote);
            else
                error = contact.Id == link.Remote.Id ? FrameError.Forged : FrameError.Malformed;
        }

        if (error == FrameError.None && _peer.Receive(link.Remote, frame!, link.Trust, _now, this) is var verdict)
        {
            if (verdict is FrameVerdict.Malformed or FrameVerdict.Forged)
                error = verdict == FrameVerdict.Forged ? FrameError.Forged : FrameError.Malformed;
            else if (frame is BroadcastFrame broadcast)
                _blueprint.Observer?.ReportReceived(broadcast, verdict == FrameVerdict.DuplicatePayload);
            else if (frame is LogFrame or SessionFrame)
                Parts.OnFrame(link, frame, bytes.Length);
        }

        if (error != FrameError.None)
            Refuse(link, error);
    }

    public void Send(Contact to, Frame frame)
    {
        if (frame is BroadcastFrame payload)
        {
            _blueprint.Observer?.ReportSent(payload);
            _publisher.NoteFailover(to, payload);
        }

        _links.Send(to, frame, _now);
    }

    public void Deliver(EnvelopeBody body, int hops)
    {
        _blueprint.Observer?.Delivered(body, hops);
        if (MessageTraces.AreWanted)
            MessageTraces.Received(body, hops, _peer.Self.Id.ShortId);

        if (!Parts.OnMessage(body))
            _application.Deliver(body, hops);
    }

    /// <summary>Returns the sender's updated contact record, if the frame has one.</summary>
    private static Contact? ContactIn(Frame? frame) => frame switch
    {
        HelloFrame hello => hello.Contact,
        AnnounceFrame announce => announce.Contact,
        _ => null,
    };

    private void Refuse(ILink link, FrameError error)
    {
        _frameErrors[error] = _frameErrors.GetValueOrDefault(error) + 1;
        _links.Close(link, LinkCloseReason.Faulty);
    }
}
