using HyperToken.Links;
using HyperToken.Overlay.Wire;

namespace HyperToken.Publishing;

/// <summary>An element of a peer's stream: the packs that were ready, each with the links that the core has chosen for it.</summary>
internal sealed class OutgoingPacks
{
    private volatile bool _isSent;

    /// <summary>A frame for each pack and link. The frames of a pack share its bytes.</summary>
    public List<(ILink Link, BroadcastFrame Frame)> Copies { get; } = [];

    /// <summary>Whether the links have the frames.</summary>
    public bool IsSent
    {
        get => _isSent;
        set => _isSent = value;
    }
}
