using HyperToken.Links;
using HyperToken.Overlay.Wire;

namespace HyperToken.Publishing;

/// <summary>An element of a peer's stream: the packs that were ready, each with the links that the core has chosen for it.</summary>
internal sealed class OutgoingPacks
{
    private const int ShortBytes = 4 << 10;

    private volatile bool _isSent;

    /// <summary>A frame for each pack and link. The frames of a pack share its bytes.</summary>
    public List<(ILink Link, BroadcastFrame Frame)> Copies { get; } = [];

    /// <summary>The length of the packs, each counted once.</summary>
    public int Bytes { get; private set; }

    /// <summary>Whether there is so little to write that other threads would be no help.</summary>
    public bool IsShort => Bytes <= ShortBytes;

    /// <summary>Whether the links have the frames.</summary>
    public bool IsSent
    {
        get => _isSent;
        set => _isSent = value;
    }

    public void Add(ILink link, BroadcastFrame frame)
    {
        Bytes += Copies is [.., var last] && last.Frame.Envelope == frame.Envelope ? 0 : frame.Envelope.Length;
        Copies.Add((link, frame));
    }
}
