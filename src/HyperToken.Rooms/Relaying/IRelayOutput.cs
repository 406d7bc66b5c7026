using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Rooms.Wire;
using Claim = HyperToken.Overlay.Claims.Claim;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The requests of a relay to its peer. They are made during calls to the <see cref="RelayComponent"/>. The host, which runs that
/// component, must carry them out in order.
/// </summary>
internal interface IRelayOutput
{
    IChannelOutput Channels { get; }

    /// <summary>Broadcasts a message to all peers of the overlay.</summary>
    /// <param name="type">The message's type.</param>
    /// <param name="payload">The message's payload.</param>
    /// <param name="clientId">The client that sent the message, or null if the relay itself did.</param>
    void Publish(string type, ReadOnlyMemory<byte> payload, string? clientId);

    /// <summary>
    /// Sends a message of type <see cref="RelayComponent.MessageType"/> to another relay. The host reports the outcome to
    /// <see cref="RelayComponent.Sent"/>.
    /// </summary>
    /// <param name="to">The receiving relay.</param>
    /// <param name="payload">The payload.</param>
    void Send(PeerId to, ReadOnlyMemory<byte> payload);

    /// <summary>Sends a client's message to a peer's application. The outcome is not reported.</summary>
    /// <param name="to">The receiving peer.</param>
    /// <param name="type">The message's type.</param>
    /// <param name="payload">The message's payload.</param>
    /// <param name="clientId">The client that sent the message.</param>
    void SendFor(string clientId, PeerId to, string type, ReadOnlyMemory<byte> payload);

    /// <summary>Looks up the peers closest to an id. The host reports them to <see cref="RelayComponent.Found"/>.</summary>
    /// <param name="target">The id to look up.</param>
    void Find(PeerId target);

    /// <summary>
    /// Asks the keepers of a key to keep a client's claim, or which claims they keep. The host reports the outcome to
    /// <see cref="RelayComponent.ClaimsAnswered"/> or <see cref="RelayComponent.ClaimsFailed"/>.
    /// </summary>
    /// <param name="number">The number of the request.</param>
    /// <param name="key">The key.</param>
    /// <param name="claim">The claim, whose signature has been verified, or null for a query.</param>
    /// <returns>False if the host cannot do this. Then there is no outcome to report.</returns>
    bool TryAskKeepers(ulong number, PeerId key, Claim? claim) => false;
}

/// <summary>The context of one input: the current time and the output.</summary>
internal readonly record struct RelayTurn(Instant Now, IRelayOutput Output)
{
    /// <summary>Broadcasts a message to all other relays.</summary>
    public void Publish(RelayMessage message) => Output.Publish(RelayComponent.MessageType, Encode(message), clientId: null);

    public void Send(PeerId to, RelayMessage message) => Output.Send(to, Encode(message));

    private static byte[] Encode(RelayMessage message)
    {
        // Receivers share rooms only with a relay that sets this.
        message.PlacesRooms = true;
        return message.ToByteArray();
    }
}
