using HyperToken.FanOut;
using HyperToken.Peers;

namespace HyperToken.Node.Up.Broadcasts;

/// <summary>The peers that a line concerns.</summary>
/// <param name="From">The peer that publishes it.</param>
/// <param name="Live">The peers that should receive it, and the publisher, sorted by index.</param>
/// <param name="Channel">The publisher's channel, or null for the whole network.</param>
internal sealed record Audience(UpPeer From, IReadOnlyList<UpPeer> Live, PeerChannel? Channel)
{
    public Task<BroadcastReceipt> BroadcastAsync(string type, byte[] payload) =>
        Channel?.Seat.PublishAsync(new ReceiptedPublication(type, payload)) ?? From.Peer.BroadcastAsync(type, payload);
}
