using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>Asks the host to call the application's validator, and to answer with <see cref="Validated"/>.</summary>
/// <param name="Subject">What the answer belongs to, for the filter that asks. The host must not read it.</param>
/// <param name="Messages">The messages to judge. Any thread may read them.</param>
/// <param name="Deadline">When the peer stops waiting. It still uses a later verdict on a broadcast.</param>
internal sealed record ValidationWanted(object Subject, EnvelopeBody[] Messages, Instant Deadline) : PeerSignal;

/// <summary>Brings the verdict on each message of a request, or null where the validator has given none in time.</summary>
internal sealed record Validated(ValidationWanted Request, MessageVerdict?[] Verdicts) : PeerSignal;

/// <summary>These broadcasts are not delivered, or not now. Ordered subscribers and relays must not wait for them.</summary>
/// <param name="Messages">The messages.</param>
/// <param name="Cause">The outcome for the first of them. An accepted one has a content id that this peer knows.</param>
/// <param name="Height">The height of the subtree that this peer was to serve, or 0.</param>
internal sealed record BroadcastsDeclined(EnvelopeBody[] Messages, ValidationOutcome Cause, int Height) : PeerSignal
{
    /// <summary>Returns messages with the same numbers and no content. Topics and relays skip their type.</summary>
    public IEnumerable<EnvelopeBody> Placeholders =>
        Messages.Select(message => message with { Type = InternalMessageTypes.Status, Payload = default, ClientId = null });
}

/// <summary>A direct message for this peer was dropped without a verdict, and its sender was told.</summary>
internal sealed record DirectMessageUndecided(ValidationOutcome Cause) : PeerSignal;

/// <summary>The peer begins to drop an author's broadcasts of one type without asking the validator.</summary>
/// <param name="Author">The author of the last rejected message.</param>
/// <param name="Type">Its type.</param>
/// <param name="IsOnProbation">Whether the author was forgiven nothing, because too much junk has come from its address.</param>
/// <param name="Reason">Why that message was rejected.</param>
internal sealed record AuthorMuted(Author Author, string Type, bool IsOnProbation, string Reason) : PeerSignal;

/// <summary>The author of a broadcast: a peer, or one client of a relay, which signs for all its clients.</summary>
internal readonly record struct Author(PeerId Origin, string? ClientId)
{
    /// <summary>No relay gives its clients longer ids. A hostile origin could fill the memory with them.</summary>
    private const int MaxClientIdLength = 128;

    public static Author Of(EnvelopeBody message) =>
        new(message.Origin, message.ClientId is { Length: > MaxClientIdLength } id ? id[..MaxClientIdLength] : message.ClientId);
}
