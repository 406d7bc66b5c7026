using HyperToken.Inspection;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Up;

/// <summary>One peer of the process.</summary>
/// <param name="Index">Its zero-based index, in start order.</param>
/// <param name="Peer">The running peer.</param>
internal sealed record UpPeer(int Index, HyperTokenPeer Peer)
{
    private readonly Lazy<Task<NetworkStatus>> _status = new(() => NetworkStatus.StartAsync(Peer, NameOf(Index)));

    public PeerId Id => Peer.Id;

    /// <summary>Its name on the admin page, and in <c>status</c> and <c>trace</c>.</summary>
    public string Name => NameOf(Index);

    /// <summary>Starts it once, however many requests come at the same time.</summary>
    public Task<NetworkStatus> StartStatusAsync() => _status.Value;

    /// <summary>The peer's name in text, as in <c>17 (ab12cd34)</c>.</summary>
    public override string ToString() => $"{Index} ({Id.ShortId})";

    private static string NameOf(int index) => $"peer {index}";
}
