namespace HyperToken.Overlay.Wire;

/// <summary>The thresholds of a link's send queue: when it overflows, and when back-pressure starts and ends.</summary>
internal static class SendQueuePolicy
{
    private const int KindOffset = 1;

    /// <summary>Shorter broadcast frames may overtake frames above this size, such as the chunks of large messages.</summary>
    private const int LargeBytes = 8 << 10;

    private const long SpareBatches = 4;

    /// <summary>
    /// Whether a frame carries a broadcast, which may be dropped: repair fetches it again. All others are control frames.
    /// </summary>
    public static bool IsPayload(in EncodedFrame frame) => frame.Head.Span switch
    {
        [_, (byte)FrameKind.Broadcast, ..] => true,
        [_, (byte)FrameKind.Channel, ..] head => head.Length > ChannelFrame.HeaderBytes + KindOffset
            && head[ChannelFrame.HeaderBytes + KindOffset] == (byte)FrameKind.Broadcast,
        _ => false,
    };

    /// <summary>Whether a broadcast frame is so long that shorter frames may overtake it. Packs keep their order.</summary>
    public static bool IsLarge(in EncodedFrame frame) => frame.Length > LargeBytes && frame.Envelope?.IsPack != true;

    /// <summary>Whether one more frame would exceed a limit. An empty queue accepts any frame.</summary>
    public static bool Exceeds(long frames, long bytes, int frameBytes, long maxFrames, long maxBytes) =>
        frames > 0 && (frames >= maxFrames || bytes + frameBytes > maxBytes);

    /// <summary>
    /// Whether a direct message may join these control frames. It can wait, so it leaves half of the queue to the frames that cannot.
    /// </summary>
    public static bool HasRoomForMessage(long frames, long bytes, int messageBytes, SendQueueLimits limits) =>
        !Exceeds(frames, bytes, messageBytes, limits.ControlFrames / 2, limits.ControlBytes / 2);

    /// <summary>Whether back-pressure starts: the queue is at least half full.</summary>
    public static bool IsAtHighWatermark(long frames, long bytes, SendQueueLimits limits) =>
        frames > 0 && (frames >= limits.QueueFrames / 2 || bytes >= limits.QueueBytes / 2);

    /// <summary>Whether the queue is at least half full, and has room only for what may arrive until its link writes again.</summary>
    public static bool IsNearlyFull(long frames, long bytes, SendQueueLimits limits) =>
        IsAtHighWatermark(frames, bytes, limits)
        && (frames >= limits.QueueFrames - (limits.QueueFrames / 8) || bytes >= limits.QueueBytes - (SpareBatches * limits.BatchBytes));

    /// <summary>
    /// Whether a peer's own broadcasts wait for their links. A few slow receivers never block a publisher, but it cannot overrun receivers
    /// that are all slow.
    /// </summary>
    public static bool AreMostFull(int fullLinks, int links) => 2 * fullLinks > links;

    /// <summary>Whether back-pressure ends: the queue is at most a quarter full.</summary>
    public static bool IsAtLowWatermark(long frames, long bytes, SendQueueLimits limits) =>
        frames <= limits.QueueFrames / 4 && bytes <= limits.QueueBytes / 4;
}

/// <summary>The bounds of a <see cref="FrameQueue"/>, as under <c>hypertoken.link</c>.</summary>
internal sealed record SendQueueLimits(int QueueFrames, int QueueBytes, int ControlFrames, int ControlBytes, int BatchBytes)
{
    /// <summary>The defaults of <c>reference.conf</c>, for simulated links.</summary>
    public static SendQueueLimits Default { get; } = new(1024, 2 << 20, 1024, 2 << 20, 64 << 10);
}
