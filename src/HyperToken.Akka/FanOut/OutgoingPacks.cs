using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.FanOut;

/// <summary>
/// An element of a <see cref="PackStream"/>: the packs that were ready, each with the links that the peer has chosen for it.
/// </summary>
internal sealed class OutgoingPacks
{
    /// <summary>Up to this size, handing the writes to other threads gains nothing.</summary>
    private const int ShortBytes = 4 << 10;

    private readonly Lock _lock = new();
    private bool _isSent;

    /// <summary>A frame for each pack and link. The frames of a pack share its bytes.</summary>
    public List<(ILink Link, Frame Frame)> Frames { get; } = [];

    /// <summary>The number of packs.</summary>
    public int Count { get; private set; }

    /// <summary>The length of the packs, each counted once.</summary>
    public int Bytes { get; private set; }

    /// <summary>Whether the packs pass the backlog of their links, which other origins have filled.</summary>
    public bool AreLight { get; set; }

    public void Add(ILink link, Frame frame)
    {
        var envelope = frame.Payload!.Envelope;
        if (Frames is not [.., var last] || last.Frame.Payload!.Envelope != envelope)
        {
            Count++;
            Bytes += envelope.Length;
        }

        Frames.Add((link, frame));
    }

    /// <summary>
    /// Sends the frames to their links, at most once. The peer's actor calls this directly if it cannot wait for the stream.
    /// </summary>
    /// <param name="now">The current time.</param>
    /// <param name="onClosed">Called with each frame whose link has closed since the peer chose it.</param>
    public void Send(Instant now, Action<Contact, Frame> onClosed)
    {
        lock (_lock)
        {
            if (_isSent)
                return;

            _isSent = true;
            foreach (var (link, frame) in Frames)
            {
                var bytes = FrameCodec.Encode(frame) with { Decoded = frame };
                if (!(Bytes <= ShortBytes ? link.TrySendInline(bytes, now) : link.TrySend(bytes, now)))
                    onClosed(link.Remote, frame);
            }
        }
    }
}
