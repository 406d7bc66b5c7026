using HyperToken.Overlay.Broadcast;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A client's message that the relay holds back for the application's validator. The host takes it from the client, gives each of its items
/// a verdict on any thread, and returns it to <see cref="RelayComponent.Validated"/>. Meanwhile the host passes on no further message of
/// that client, which keeps them in order.
/// </summary>
internal abstract class Submission(RelayClient client, ClientMessage message)
{
    /// <summary>The clients among which the sender was when it sent the message.</summary>
    public Audience Audience { get; } = client.Audience!;

    /// <summary>The sender's room, or null for the lobby.</summary>
    public string? Room { get; protected init; } = client.Room;

    /// <summary>The id by which other clients know the sender.</summary>
    public string From { get; protected init; } = client.Member?.Id ?? client.Id;

    public ClientMessage Message => message;

    /// <summary>Whether a message may become a submission. That also depends on where its sender is, which only the relay knows.</summary>
    public static bool MayResultFrom(ClientMessage message, bool usesJsModule) => message.Type switch
    {
        "room:write" or ChannelRequest.Broadcast => true,
        ForwardingReport.Type when usesJsModule => false,
        _ => message.TargetPeerId is null,
    };
}

/// <summary>One broadcast or write of a <see cref="Submission"/>.</summary>
internal abstract class SubmittedItem
{
    public const string NeutralReason = "The relay could not validate this.";

    /// <summary>Null until the item has been judged. An item without a verdict is refused.</summary>
    public MessageVerdict? Verdict { get; set; }

    public bool IsAccepted => Verdict?.Kind == VerdictKind.Accept;

    /// <summary>The reason that the sender gets if the item is refused.</summary>
    public string Reason => Verdict?.Reason is { Length: > 0 } reason ? reason : NeutralReason;
}
