using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>Travels to the keepers of a channel, which store its participants and name others to the visitor.</summary>
/// <param name="Participants">The visitor, or those that a keeper hands over.</param>
/// <param name="Purpose">Decides who replies.</param>
/// <param name="Lifetime">How long to keep the participants.</param>
/// <param name="Filter">The participants that the replies should leave out.</param>
internal sealed record VisitFrame(IReadOnlyList<Contact> Participants, VisitPurpose Purpose, TimeSpan Lifetime, ParticipantFilter Filter)
    : Frame
{
    public const int MaxParticipants = 16;

    public const int MaxHops = 16;

    public override FrameKind Kind => FrameKind.Visit;

    /// <summary>The peers that had the frame before its sender.</summary>
    public IReadOnlyList<PeerId> Path { get; init; } = [];

    /// <summary>Whether a keeper has had it, and has sent it to the others.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Returns null if the message is invalid.</summary>
    public static Frame? FromMessage(Visit message) =>
        ContactCodec.TryReadAll(message.Participants, MaxParticipants) is { Length: > 0 } participants
        && Enum.IsDefined((VisitPurpose)message.Purpose) && message.LifetimeSeconds > 0
        && ParticipantFilter.FromMessage(message.Filter) is { } filter && IdList.TryRead(message.Path, MaxHops) is { } path
            ? new VisitFrame(participants, (VisitPurpose)message.Purpose, TimeSpan.FromSeconds(message.LifetimeSeconds), filter)
            {
                Path = path,
                IsCopy = message.IsCopy,
            }
            : null;

    public Visit ToMessage() => new()
    {
        Participants = { Participants.Select(ContactCodec.ToRecord) },
        Purpose = (uint)Purpose,
        LifetimeSeconds = (uint)Math.Ceiling(Lifetime.TotalSeconds),
        Filter = Filter.ToMessage(),
        Path = { IdList.Write(Path) },
        IsCopy = IsCopy,
    };
}

/// <summary>The values are on the wire.</summary>
internal enum VisitPurpose
{
    /// <summary>Every keeper replies.</summary>
    Join = 1,

    /// <summary>The first keeper replies, and the others if they know more.</summary>
    Renewal = 2,

    /// <summary>Nobody replies.</summary>
    HandOver = 3,
}

/// <summary>Travels back along the path of a <see cref="VisitFrame"/>.</summary>
/// <param name="Participants">Peers that have said that they take part in the channel.</param>
/// <param name="Path">The peers after the receiver, the next one last.</param>
/// <param name="FurtherReplies">The number of other keepers that will reply.</param>
internal sealed record VisitReplyFrame(IReadOnlyList<Contact> Participants, IReadOnlyList<PeerId> Path, int FurtherReplies) : Frame
{
    public override FrameKind Kind => FrameKind.VisitReply;

    public static Frame? FromMessage(VisitReply message) =>
        ContactCodec.TryReadAll(message.Participants, GreetingReplyFrame.MaxParticipants) is { } participants
        && IdList.TryRead(message.Path, VisitFrame.MaxHops) is { } path
            ? new VisitReplyFrame(participants, path, int.CreateSaturating(message.FurtherReplies))
            : null;

    public VisitReply ToMessage() => new()
    {
        Participants = { Participants.Select(ContactCodec.ToRecord) },
        Path = { IdList.Write(Path) },
        FurtherReplies = (uint)FurtherReplies,
    };
}

/// <summary>Says that the sender takes part in a channel. A peer that does not responds with a <see cref="GoodbyeFrame"/>.</summary>
/// <param name="Filter">The participants that the reply should leave out.</param>
/// <param name="IsReunion">Whether the sender had given the receiver up, as other participants may have too.</param>
internal sealed record GreetingFrame(ParticipantFilter Filter, bool IsReunion = false) : Frame
{
    public override FrameKind Kind => FrameKind.Greeting;

    public static Frame? FromMessage(Greeting message) =>
        ParticipantFilter.FromMessage(message.Filter) is { } filter ? new GreetingFrame(filter, message.IsReunion) : null;

    public Greeting ToMessage() => new() { Filter = Filter.ToMessage(), IsReunion = IsReunion };
}

/// <summary>Answers a <see cref="GreetingFrame"/> with further participants.</summary>
internal sealed record GreetingReplyFrame(IReadOnlyList<Contact> Participants) : Frame
{
    public const int MaxParticipants = 24;

    public override FrameKind Kind => FrameKind.GreetingReply;

    public static Frame? FromMessage(GreetingReply message) =>
        ContactCodec.TryReadAll(message.Participants, MaxParticipants) is { } participants ? new GreetingReplyFrame(participants) : null;

    public GreetingReply ToMessage() => new() { Participants = { Participants.Select(ContactCodec.ToRecord) } };
}

/// <summary>The participants of a channel that a peer has no use for. A signed contact is fifty times as long as its entry here.</summary>
/// <param name="Known">The fingerprints of single participants.</param>
/// <param name="Saturated">A byte for each bucket from the farthest on, with a bit for each sub-prefix that has enough contacts.</param>
internal sealed record ParticipantFilter(IReadOnlyList<uint> Known, ReadOnlyMemory<byte> Saturated)
{
    public const int MaxKnown = 512;

    public const int MaxBuckets = 32;

    public static ParticipantFilter None { get; } = new([], default);

    /// <summary>Close ids share their first bytes, so these are left out.</summary>
    public static uint FingerprintOf(in PeerId id) => (uint)id.Prefix;

    public static ParticipantFilter? FromMessage(FilterRecord? message) => message switch
    {
        null => None,
        { Known.Count: <= MaxKnown, Saturated.Length: <= MaxBuckets } => new([.. message.Known], message.Saturated.Memory),
        _ => null,
    };

    /// <summary>Returns a filter that leaves out these participants too.</summary>
    public ParticipantFilter With(IEnumerable<Contact> participants) =>
        this with { Known = [.. participants.Select(contact => FingerprintOf(contact.Id)).Concat(Known).Take(MaxKnown)] };

    public FilterRecord ToMessage() => new() { Known = { Known }, Saturated = UnsafeByteOperations.UnsafeWrap(Saturated) };
}

/// <summary>Converts lists of ids to fields of overlay.proto and back.</summary>
internal static class IdList
{
    public static IEnumerable<ByteString> Write(IEnumerable<PeerId> ids) =>
        ids.Select(id => UnsafeByteOperations.UnsafeWrap(id.ToByteArray()));

    /// <summary>Returns null if the list is too long, or has something else than ids.</summary>
    public static PeerId[]? TryRead(IReadOnlyList<ByteString> ids, int maxCount) =>
        ids.Count <= maxCount && ids.All(id => id.Length == PeerId.Size) ? [.. ids.Select(id => new PeerId(id.Span))] : null;
}
