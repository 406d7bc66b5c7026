using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Up;

/// <summary>One peer of the process.</summary>
/// <param name="Index">Its zero-based index, in start order.</param>
/// <param name="Peer">The running peer.</param>
internal sealed record UpPeer(int Index, HyperTokenPeer Peer)
{
    public PeerId Id => Peer.Id;

    /// <summary>The peer's name in text, as in <c>17 (ab12cd34)</c>.</summary>
    public override string ToString() => $"{Index} ({Id.ShortId})";
}
