using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The direct messages that a peer has sent to one contact and has no outcome for, and those that wait their turn. The window adapts to
/// the delay of the outcomes, so that on a slow line messages wait here, and do not time out in the link.
/// </summary>
internal sealed class HopWindow(PeerId contact, Instant now)
{
    /// <summary>A quarter of the frames that a link holds by default. Their outcomes have to fit into the link back, too.</summary>
    private const int MaxMessages = 256;

    /// <summary>Half of the frames that may wait for a link to open.</summary>
    private const int MaxMessagesWithoutLink = 128;

    /// <summary>The window counts in units of a chunk. Its largest size is half of what a link holds by default.</summary>
    private const int MaxUnits = 64;

    private readonly PublishWindow _window = new(maxSize: MaxUnits);
    private int _messages;
    private long _bytes;

    public PeerId Contact => contact;

    public Queue<(Route Route, Contact To)> Waiting { get; } = [];

    /// <summary>When the contact last reported an outcome, or when the first message was sent to it.</summary>
    public Instant ProgressAt { get; set; } = now;

    public bool IsIdle => _messages == 0 && Waiting.Count == 0;

    /// <summary>A message that has timed out may still be in the link's queue, so the window alone does not bound that queue.</summary>
    public bool HasRoomFor(Route route, PeerNeighbours neighbours) =>
        _messages < (neighbours.HasLink(contact) ? MaxMessages : MaxMessagesWithoutLink)
        && _bytes < (long)_window.Size * Chunk.MaxBytes
        && neighbours.HasRoomFor(contact, route.Length);

    public void Add(Route route)
    {
        _messages++;
        _bytes += route.Length;
    }

    /// <summary>Call this before <see cref="Remove"/>, for a message that was delivered or has timed out.</summary>
    public void Measure(Instant sentAt, Instant now) => _window.OnAcknowledged(sentAt, now, (int)(_bytes / Chunk.MaxBytes));

    public void Remove(Route route)
    {
        _messages--;
        _bytes -= route.Length;
    }
}
