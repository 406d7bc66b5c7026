using Akka.Actor;

namespace HyperToken.Clustering.Links;

/// <summary>Limits the data in flight on a link over Akka.Remote, because Akka.Remote's heartbeats queue behind that data.</summary>
/// <param name="SegmentBytes">The maximum size of a <see cref="Segment"/>, the piece of the byte stream in one message.</param>
/// <param name="WindowBytes">The maximum number of unacknowledged bytes, unless the stream's buffer is larger.</param>
/// <param name="AckAfterBytes">
/// The number of bytes read after which the receiver sends an acknowledgement, which costs a message. This value plus one segment must
/// not exceed half of the window, because a blocked sender resumes only when half of the window is free.
/// </param>
internal sealed record SegmentLimits(int SegmentBytes, int WindowBytes, int AckAfterBytes)
{
    /// <summary>
    /// The limits that every node accepts. They apply unless both sides accept <see cref="Wide"/>. A segment and its headers fit into
    /// Akka.Remote's smallest frame of 32,000 bytes.
    /// </summary>
    public static readonly SegmentLimits Narrow = new(SegmentBytes: 28 << 10, WindowBytes: 256 << 10, AckAfterBytes: 96 << 10);

    /// <summary>
    /// The larger limits. Akka.Remote copies each segment several times, and the copies of a still longer one would go to the large object
    /// heap.
    /// </summary>
    public static readonly SegmentLimits Wide = new(SegmentBytes: 80 << 10, WindowBytes: 2 << 20, AckAfterBytes: 944 << 10);

    /// <summary>
    /// Whether a wide segment and its headers fit into a frame of the node's transport. DotNetty's default is large enough; the limits of
    /// other transports are unknown.
    /// </summary>
    public static bool SupportsWide(ActorSystem system) =>
        DotNettySettings.Of(system)?.GetByteSize("maximum-frame-size", 0) >= Wide.SegmentBytes + (8 << 10);
}
