using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Runtime;

/// <summary>
/// Observes a peer's broadcasts, also in channels, for measurement only. It is called on the peer's actor, and for lost frames also on the
/// threads of links, so it must be quick and thread-safe. A frame with several messages is reported once for each.
/// </summary>
internal interface IPeerObserver
{
    /// <summary>A message was handed to the application.</summary>
    /// <param name="body">The message.</param>
    /// <param name="hops">How many hops it made, 1 or more.</param>
    void Delivered(EnvelopeBody body, int hops);

    /// <summary>A broadcast frame was handed to a link. Forwarded frames are reported before the received frame that caused them.</summary>
    void PayloadSent(MessageId id);

    /// <summary>A broadcast frame was received.</summary>
    void PayloadReceived(MessageId id, bool duplicate);

    /// <summary>A broadcast frame that was reported as sent was lost, because its receiver was unreachable or too slow.</summary>
    void PayloadLost(MessageId id);

    /// <summary>A frame of any kind was received.</summary>
    void FrameReceived(Frame frame, int bytes)
    {
    }
}

/// <summary>Reports frames to an observer, message by message.</summary>
internal static class PeerObserverExtensions
{
    public static void ReportSent(this IPeerObserver observer, BroadcastFrame frame)
    {
        foreach (var id in IdsIn(frame))
            observer.PayloadSent(id);
    }

    public static void ReportReceived(this IPeerObserver observer, BroadcastFrame frame, bool isDuplicate)
    {
        foreach (var id in IdsIn(frame))
            observer.PayloadReceived(id, isDuplicate);
    }

    public static void ReportLost(this IPeerObserver observer, BroadcastFrame frame)
    {
        foreach (var id in IdsIn(frame))
            observer.PayloadLost(id);
    }

    /// <summary>Notifies an observer that a payload frame, already reported as sent, was dropped.</summary>
    public static void ReportLost(this IPeerObserver? observer, in EncodedFrame payload)
    {
        if (observer is not null
            && FrameCodec.TryDecode(payload, int.MaxValue, out var frame) == FrameError.None
            && frame!.Payload is { } lost)
            observer.ReportLost(lost);
    }

    private static MessageId[] IdsIn(BroadcastFrame frame) =>
        frame.Envelope.IsPack && frame.Envelope.TryOpenAll(out var messages)
            ? Array.ConvertAll(messages, message => message.Id)
            : [frame.Header.Id];
}
