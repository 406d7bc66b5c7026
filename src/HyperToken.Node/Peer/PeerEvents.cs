using System.Text;
using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Rooms.Clients;

namespace HyperToken.Node.Peer;

/// <summary>The peer is running. Other peers can connect to it, unless it is a leaf, which has no address.</summary>
internal sealed record PeerReadyEvent(
    string Engine, string Id, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Address)
        : ProgramEvent("ready")
{
    /// <summary>The admin endpoint's address, if there is one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Admin { get; init; }

    public override IEnumerable<string> ToLines() =>
    [
        Address is null
            ? $"peer {Id[..8]} is a leaf: it connects to others, and nobody connects to it"
            : $"peer {Id[..8]} listens at {Address}",
        $"  type a line to broadcast it{(Address is null ? "" : $"; other peers join with --join {Address}")}; engine {Engine}",
        .. AdminLine.Of(Admin),
    ];
}

/// <summary>The peer has joined a network through a bootstrap peer.</summary>
internal sealed record PeerJoinedEvent(string Seed, int Contacts) : ProgramEvent("joined")
{
    public override IEnumerable<string> ToLines() => [$"joined through {Seed}: {NumberFormatter.Count(Contacts, "contact")}"];
}

/// <summary>A bootstrap peer could not be reached, or the contacts could not be saved; the peer tries again.</summary>
internal sealed record SeedFailedEvent(string Message, double RetrySeconds, bool HasJoined) : ProgramEvent("seedFailed")
{
    public override IEnumerable<string> ToLines() =>
        [$"{(HasJoined ? "joined, but" : "not joined yet")}: {Message} Trying again in {RetrySeconds:0.#} s."];
}

/// <summary>The peer has received a message.</summary>
internal sealed record PeerMessageEvent(string From, string Type, string Text, int Hops, bool IsDirect) : ProgramEvent("message")
{
    /// <summary>The maximum size of a decompressed client message. It matches the default limit of relays.</summary>
    private const int MaxUnpackedBytes = 16 << 20;

    public static PeerMessageEvent Of(EnvelopeBody message, int hops) =>
        new(message.Origin.ToString(), message.Type, TextOf(message), hops, message.Target is not null) { Client = message.ClientId };

    /// <summary>The client of a relay that sent the message; <see cref="Text"/> is then the client's whole message.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Client { get; init; }

    /// <summary>With <c>--subscription</c>: whether an earlier run may have printed it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? MayBeRepeated { get; init; }

    /// <summary>The name of the publisher's process. Only a terminal shows it.</summary>
    [JsonIgnore]
    public string? Name { get; init; }

    public override IEnumerable<string> ToLines()
    {
        var sender = Client ?? (Name is null ? From[..8] : $"{From[..8]} ({Name})");
        return [$"{sender}{(MayBeRepeated == true ? " (may be repeated)" : "")}: {Text}"];
    }

    /// <summary>Returns the payload as text. A client's MessagePack is converted to JSON.</summary>
    public static string TextOf(EnvelopeBody body)
    {
        var text = body.Payload;

        // TryRead returns an error, so null means success.
        if (body.ClientId is { } client && ClientMessage.FormatOf(text.Span) == MessageFormat.Binary
            && ClientMessage.TryRead(text, out var message, MaxUnpackedBytes) is null)
            text = message!.From(client).In(MessageFormat.Json);

        return Encoding.UTF8.GetString(text.Span);
    }
}

/// <summary>A link to another peer has opened or closed.</summary>
internal sealed record PeerLinkEvent(
    string Peer, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Address, bool IsOpen)
        : ProgramEvent("link")
{
    public static PeerLinkEvent Of(Contact contact, bool isOpen) =>
        new(contact.Id.ToString(), contact.IsDialable ? contact.Address : null, isOpen);

    public override IEnumerable<string> ToLines() =>
        [$"{(IsOpen ? "connected to" : "disconnected from")} peer {Peer[..8]}{(Address is null ? "" : $" at {Address}")}"];
}

/// <summary>Two claims for the same key contradict each other.</summary>
/// <param name="Key">The SHA-256 hash of the claimed key.</param>
/// <param name="Claims">The two claims.</param>
internal sealed record ContradictionEvent(string Key, IReadOnlyList<ContradictoryClaim> Claims) : ProgramEvent("contradiction")
{
    public static ContradictionEvent Of(ClaimsContradicted contradicted) =>
        new(contradicted.First.Key.ToString(), [ContradictoryClaim.Of(contradicted.First), ContradictoryClaim.Of(contradicted.Second)]);

    public override IEnumerable<string> ToLines() =>
        [$"CONTRADICTION about {Key[..8]}: {string.Join(" and ", Claims.Select(claim => $"\"{claim.Value}\" by {claim.Author[..8]}"))}"];
}

/// <summary>One of two claims that contradict each other.</summary>
internal sealed record ContradictoryClaim(string Value, string Author)
{
    public static ContradictoryClaim Of(Claim claim) => new(Encoding.UTF8.GetString(claim.Value.Span), claim.Author.ToString());
}

/// <summary>The peer runs, but something will not work as its operator may expect.</summary>
internal sealed record PeerWarningEvent(string Message) : ProgramEvent("warning")
{
    public override IEnumerable<string> ToLines() => [$"warning: {Message}"];
}

/// <summary>The peer has left its network.</summary>
internal sealed record PeerLeftEvent() : ProgramEvent("left")
{
    public override IEnumerable<string> ToLines() => ["left the network"];
}
