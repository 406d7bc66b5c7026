using Akka.Actor;

namespace HyperToken.Clustering.Links;

/// <summary>How much a link over Akka.Remote sends at once. Akka.Remote's heartbeats wait behind what is under way.</summary>
/// <param name="SegmentBytes">The length of the longest segment.</param>
/// <param name="UnderWayBytes">How much may be sent that the other side has not reported as read.</param>
internal sealed record SegmentLimits(int SegmentBytes, int UnderWayBytes)
{
    /// <summary>The limits of released versions.</summary>
    public static readonly SegmentLimits Narrow = new(SegmentBytes: 32 << 10, UnderWayBytes: 256 << 10);

    /// <summary>Akka.Remote copies each segment several times, and the copies of a longer one would go to the large object heap.</summary>
    public static readonly SegmentLimits Wide = new(SegmentBytes: 80 << 10, UnderWayBytes: 2 << 20);

    /// <summary>
    /// When to report what was read. Each report is a message too. With one more segment this must not exceed half of what may be under
    /// way, or the sender would wait for ever.
    /// </summary>
    public int ReportAfterBytes => (UnderWayBytes / 2) - SegmentBytes;

    /// <summary>
    /// Whether a node's Akka.Remote takes wide segments with their headers. By default it does; of other transports nothing is known.
    /// </summary>
    public static bool MayBeWide(ActorSystem system) =>
        DotNettySettings.Of(system)?.GetByteSize("maximum-frame-size", 0) >= Wide.SegmentBytes + (8 << 10);
}
