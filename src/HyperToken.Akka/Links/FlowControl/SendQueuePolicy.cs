using HyperToken.Configuration;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Links;

/// <summary>The thresholds of a link's send queue: when it overflows, and when back-pressure starts and ends.</summary>
internal static class SendQueuePolicy
{
    private const int KindOffset = 1;

    /// <summary>Shorter broadcast frames may overtake frames above this size, such as the chunks of large messages.</summary>
    private const int LargeBytes = 8 << 10;

    /// <summary>
    /// Whether a frame carries a broadcast, which may be dropped: repair fetches it again. All others are control frames.
    /// </summary>
    public static bool IsPayload(in EncodedFrame frame) =>
        frame.Head.Length > KindOffset && frame.Head.Span[KindOffset] == (byte)FrameKind.Broadcast;

    /// <summary>Whether a broadcast frame is so long that shorter frames may overtake it. Packs keep their order.</summary>
    public static bool IsLarge(in EncodedFrame frame) => frame.Length > LargeBytes && frame.Envelope?.IsPack != true;

    /// <summary>Notifies an observer that a payload frame, already reported as sent, was dropped.</summary>
    public static void ReportLost(this IPeerObserver? observer, in EncodedFrame payload)
    {
        if (observer is not null
            && FrameCodec.TryDecode(payload, int.MaxValue, out var frame) == FrameError.None
            && frame is BroadcastFrame lost)
            observer.ReportLost(lost);
    }

    /// <summary>Whether one more frame would exceed a limit. An empty queue accepts any frame.</summary>
    public static bool Exceeds(long frames, long bytes, int frameBytes, long maxFrames, long maxBytes) =>
        frames > 0 && (frames >= maxFrames || bytes + frameBytes > maxBytes);

    /// <summary>Whether back-pressure starts: the queue is at least half full.</summary>
    public static bool IsAtHighWatermark(long frames, long bytes, LinkSettings limits) =>
        frames > 0 && (frames >= limits.QueueFrames / 2 || bytes >= limits.QueueBytes / 2);

    /// <summary>Whether back-pressure ends: the queue is at most a quarter full.</summary>
    public static bool IsAtLowWatermark(long frames, long bytes, LinkSettings limits) =>
        frames <= limits.QueueFrames / 4 && bytes <= limits.QueueBytes / 4;
}
