using HyperToken.Overlay.Peer;
using HyperToken.Rooms.Relaying;

namespace HyperToken;

/// <summary>Lets any peer write to the clients of relays.</summary>
public static class ClientSending
{
    /// <summary>
    /// Sends a message to a client of a relay, such as a browser. The client gets <c>{"type":…,"payload":…,"fromPeerId":…}</c> and can
    /// answer to this peer's id.
    /// </summary>
    /// <param name="peer">The sender.</param>
    /// <param name="clientId">The <see cref="Overlay.Broadcast.EnvelopeBody.ClientId"/> of a message from the client.</param>
    /// <param name="type">The kind of message, at most 256 characters.</param>
    /// <param name="payload">The content: a JSON object or array, or text.</param>
    /// <returns>Whether the client's relay accepted the message; <see cref="SendOutcome.NoRoute"/> if there is no such relay.</returns>
    /// <exception cref="ArgumentException">The id is not a client's, or type or payload is too long.</exception>
    public static async Task<SendOutcome> SendToClientAsync(
        this HyperTokenPeer peer, string clientId, string type, ReadOnlyMemory<byte> payload)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var home = ClientLetter.HomeOf(clientId);
        try
        {
            var found = await peer.FindNodeAsync(home).ConfigureAwait(false);
            return ClientId.RelayAmong(found.Closest, home.Prefix) is { } relay
                ? await peer.SendAsync(relay, RelayComponent.MessageType, ClientLetter.Write(clientId, type, payload)).ConfigureAwait(false)
                : SendOutcome.NoRoute;
        }
        catch (PeerBusyException refusal)
        {
            return peer.Sender.ReportBusy(refusal);
        }
    }

    /// <inheritdoc cref="SendToClientAsync(HyperTokenPeer, string, string, ReadOnlyMemory{byte})"/>
    public static Task<SendOutcome> SendToClientAsync(
        this RoutedPeerManager peer, string clientId, string type, ReadOnlyMemory<byte> payload)
    {
        ArgumentNullException.ThrowIfNull(peer);
        return peer.RequirePeer().SendToClientAsync(clientId, type, payload);
    }
}
