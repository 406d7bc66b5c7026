using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Peers;

/// <summary>
/// Sees what a peer does as it does it: for measuring, never for deciding. Called on the peer's actor, so it must be quick and
/// must not block; calls for different peers come at the same time. A frame with several messages is reported once for each.
/// </summary>
public interface IPeerObserver
{
    /// <summary>A message was handed to the application.</summary>
    /// <param name="body">The message.</param>
    /// <param name="hops">How many hops it made, 1 or more.</param>
    void Delivered(EnvelopeBody body, int hops);

    /// <summary>A broadcast frame was handed to a link. All frames a receipt causes are reported before that receipt.</summary>
    void PayloadSent(MessageId id);

    /// <summary>A broadcast frame was received.</summary>
    void PayloadReceived(MessageId id, bool duplicate);

    /// <summary>A broadcast frame that was reported as sent could not be: nobody was there.</summary>
    void PayloadLost(MessageId id);
}

/// <summary>Reports frames to an observer, message by message.</summary>
internal static class ObserverReports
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

    private static MessageId[] IdsIn(BroadcastFrame frame) =>
        frame.Envelope.IsPack && frame.Envelope.TryOpenAll(out var messages) ? Array.ConvertAll(messages, message => message.Id) : [frame.Header.Id];
}
