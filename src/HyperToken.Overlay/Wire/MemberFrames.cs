using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>Asks a supernode to carry a channel for its leaf. A <see cref="GoodbyeFrame"/> from either side ends that.</summary>
/// <param name="JoinedAgo">The leaf is owed the messages of this time.</param>
internal sealed record CarryFrame(TimeSpan JoinedAgo) : Frame
{
    public override FrameKind Kind => FrameKind.Carry;

    public static Frame FromMessage(Carry message) => new CarryFrame(TimeSpan.FromMilliseconds(message.JoinedMillis));

    public Carry ToMessage() => new() { JoinedMillis = uint.CreateSaturating(JoinedAgo.TotalMilliseconds) };
}

/// <summary>Answers a <see cref="CarryFrame"/>, and follows again when the carrier has met the other participants.</summary>
internal sealed record CarryReplyFrame(CarryOutcome Outcome) : Frame
{
    public override FrameKind Kind => FrameKind.CarryReply;

    /// <summary>An unknown outcome counts as a refusal.</summary>
    public static Frame FromMessage(CarryReply message) =>
        new CarryReplyFrame(Enum.IsDefined((CarryOutcome)message.Outcome) ? (CarryOutcome)message.Outcome : CarryOutcome.Full);

    public CarryReply ToMessage() => new() { Outcome = (uint)Outcome };
}

/// <summary>The values are on the wire.</summary>
internal enum CarryOutcome
{
    /// <summary>The supernode carries the channel, and still looks for the other participants.</summary>
    Accepted = 1,

    /// <summary>The supernode carries the channel, and has met the participants that it could find.</summary>
    Settled = 2,

    /// <summary>The sender is not the receiver's supernode, or does not know that yet.</summary>
    NotAttached = 3,

    /// <summary>The supernode carries as many channels as it may, in all or for this leaf.</summary>
    Full = 4,
}

/// <summary>Asks a participant for the members that it stands for. A leaf asks its carrier for those of others too.</summary>
internal sealed record ListMembersFrame : Frame
{
    public static readonly ListMembersFrame Instance = new();

    public override FrameKind Kind => FrameKind.ListMembers;
}

/// <summary>Answers a <see cref="ListMembersFrame"/>.</summary>
/// <param name="Members">Peers whose applications have joined the channel.</param>
/// <param name="IsPartial">Whether a participant has not answered.</param>
internal sealed record MemberListFrame(IReadOnlyList<PeerId> Members, bool IsPartial = false) : Frame
{
    public const int MaxMembers = 64;

    /// <summary>Tells a leaf that its carrier has joined too, if only for a relay's pages.</summary>
    public bool IsSenderMember { get; init; }

    public override FrameKind Kind => FrameKind.MemberList;

    public static Frame? FromMessage(MemberList message) =>
        IdList.TryRead(message.Members, MaxMembers) is { } members
            ? new MemberListFrame(members, message.IsPartial) { IsSenderMember = message.IsSenderMember }
            : null;

    public MemberList ToMessage() => new() { Members = { IdList.Write(Members) }, IsPartial = IsPartial, IsSenderMember = IsSenderMember };
}
