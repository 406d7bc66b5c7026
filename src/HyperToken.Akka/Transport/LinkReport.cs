using System.ComponentModel;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Links;

/// <summary>A snapshot of one open link. It has no count of repaired messages, which are counted per peer.</summary>
/// <param name="Contact">The peer at the other end.</param>
/// <param name="Traffic">The link's traffic so far.</param>
/// <param name="QueuedFrames">Frames in the send queue. For a direct link, these are the frames in the other peer's mailbox.</param>
/// <param name="QueuedBytes">The total size of the queued frames.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LinkReport(Contact Contact, LinkTraffic Traffic, int QueuedFrames, long QueuedBytes)
{
    /// <summary>The link's transport and encryption; null within a process.</summary>
    internal Medium? Medium { get; init; }
}
