using System.ComponentModel;

namespace HyperToken.Links;

/// <summary>The traffic of one link, or of all links of a peer.</summary>
/// <param name="FramesIn">Frames received.</param>
/// <param name="FramesOut">Frames sent.</param>
/// <param name="BytesIn">Bytes received, excluding length prefixes.</param>
/// <param name="BytesOut">Bytes sent, excluding length prefixes.</param>
/// <param name="Dropped">Broadcast messages dropped because the link was too slow, or lost in its queue when it closed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LinkTraffic(long FramesIn, long FramesOut, long BytesIn, long BytesOut, long Dropped)
{
    /// <summary>Adds two sets of counters.</summary>
    public static LinkTraffic operator +(LinkTraffic a, LinkTraffic b) => new(
        a.FramesIn + b.FramesIn, a.FramesOut + b.FramesOut, a.BytesIn + b.BytesIn, a.BytesOut + b.BytesOut, a.Dropped + b.Dropped);
}
