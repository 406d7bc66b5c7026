using System.Buffers.Binary;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// A leaf attaches to a supernode. It repeats this frame as a heartbeat. The response is a <see cref="RegisteredFrame"/>.
/// </summary>
/// <param name="IsPrimary">Whether the leaf wants full payloads, or only the ids of messages.</param>
/// <param name="Score">The leaf's score, its fitness to be a supernode: 0 to 1.</param>
/// <param name="IsEligible">Whether the leaf could become a supernode, because it meets the minimum score and resources.</param>
internal sealed record RegisterFrame(bool IsPrimary, float Score, bool IsEligible) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Register;
}

/// <summary>Answers a <see cref="RegisterFrame"/>.</summary>
/// <param name="Outcome">How the sender now treats the leaf.</param>
/// <param name="PrimaryLeaves">The number of leaves that get payloads from the sender.</param>
/// <param name="StandbyLeaves">The number of leaves that get only message ids from the sender.</param>
/// <param name="NetworkSize">The sender's estimate of the number of peers in the network, or 0 if it has none.</param>
/// <param name="Others">Other supernodes that the sender knows, the least loaded first.</param>
/// <param name="Rival">If the sender knows no supernode: the best-scoring peer it knows that also has none.</param>
internal sealed record RegisteredFrame(
    RegisterOutcome Outcome, int PrimaryLeaves, int StandbyLeaves, int NetworkSize, IReadOnlyList<SupernodeLoad> Others, Rival? Rival)
        : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Registered;
}

/// <summary>The result of a <see cref="RegisterFrame"/>. The values are on the wire.</summary>
internal enum RegisterOutcome : byte
{
    /// <summary>The leaf gets payloads.</summary>
    Primary = 1,

    /// <summary>The leaf gets only message ids.</summary>
    Standby = 2,

    /// <summary>The supernode is at capacity. The response lists other supernodes.</summary>
    Full = 3,

    /// <summary>The sender is not a supernode. The response lists the supernodes that it knows.</summary>
    NotSupernode = 4,
}

/// <summary>A supernode and its load.</summary>
/// <param name="Contact">The supernode.</param>
/// <param name="PrimaryLeaves">The number of leaves that get payloads from it.</param>
/// <param name="StandbyLeaves">The number of leaves that get only message ids from it.</param>
internal sealed record SupernodeLoad(Contact Contact, int PrimaryLeaves, int StandbyLeaves);

/// <summary>A peer that knows no supernode either, and so competes to become one.</summary>
/// <param name="Contact">The peer.</param>
/// <param name="Score">Its score, 0 to 1.</param>
internal sealed record Rival(Contact Contact, float Score);

/// <summary>Ends the attachment between a leaf and a supernode.</summary>
internal sealed record DetachFrame : Frame
{
    /// <summary>The only instance.</summary>
    public static readonly DetachFrame Instance = new();

    private DetachFrame()
    {
    }

    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Detach;
}

/// <summary>Announces the sender's role and, if it is a supernode, its load.</summary>
/// <param name="Contact">The sender's current contact record.</param>
/// <param name="Role">The sender's role.</param>
/// <param name="Score">The sender's score, 0 to 1.</param>
/// <param name="PrimaryLeaves">The number of leaves that get payloads from the sender.</param>
/// <param name="StandbyLeaves">The number of leaves that get only message ids from the sender.</param>
/// <param name="Supernodes">The sender's estimate of the number of supernodes, or 0 if it has none.</param>
internal sealed record AnnounceFrame(Contact Contact, PeerRole Role, float Score, int PrimaryLeaves, int StandbyLeaves, int Supernodes)
    : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Announce;
}

/// <summary>A supernode asks a leaf to become a supernode, because there are too few.</summary>
/// <param name="IsUrgent">Whether the leaf should accept even if it does not meet the minimum requirements.</param>
internal sealed record InviteFrame(bool IsUrgent) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Invite;
}

/// <summary>
/// A leaf that wants to become a supernode asks a supernode for confirmation. The response is a <see cref="ConfirmFrame"/>.
/// </summary>
/// <param name="Score">The candidate's score, 0 to 1.</param>
internal sealed record CandidateFrame(float Score) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Candidate;
}

/// <summary>Answers a <see cref="CandidateFrame"/>.</summary>
/// <param name="IsConfirmed">Whether the sender agrees that another supernode is needed.</param>
internal sealed record ConfirmFrame(bool IsConfirmed) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Confirm;
}

/// <summary>
/// Encodes and decodes the frames between supernodes and leaves.
/// The table gives each field's length in bytes, and then the total with the frame prefix.
/// <list type="table">
/// <item><term>Register</term><description>flags 1 (1: primary, 2: eligible), zero 1, score 4 (IEEE 754): 8 bytes</description></item>
/// <item><term>Candidate</term><description>score 4, zero 2: 8 bytes</description></item>
/// <item><term>Invite</term><description>urgent 1, zero 1: 4 bytes</description></item>
/// <item><term>Confirm</term><description>confirmed 1, zero 1: 4 bytes</description></item>
/// <item><term>Detach</term><description>2 bytes</description></item>
/// <item><term>Registered, Announce</term><description>a message of overlay.proto</description></item>
/// </list>
/// </summary>
internal static class SupernodeFrameCodec
{
    /// <summary>The maximum number of supernodes in one response. A frame with more is malformed.</summary>
    public const int MaxReferrals = 16;

    /// <summary>The maximum number of leaves that a supernode may report.</summary>
    public const int MaxLeaves = 65_535;

    private const byte PrimaryFlag = 1;
    private const byte EligibleFlag = 2;
    private const int RegisterScoreAt = FrameLayout.PrefixBytes + 2;
    private const int CandidateScoreAt = FrameLayout.PrefixBytes;

    public const int RegisterBytes = RegisterScoreAt + sizeof(float);
    public const int CandidateBytes = CandidateScoreAt + sizeof(float) + 2;
    public const int InviteOrConfirmBytes = FrameLayout.PrefixBytes + 2;

    public static byte[] Encode(RegisterFrame register)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Register, RegisterBytes);
        bytes[FrameLayout.PrefixBytes] = (byte)((register.IsPrimary ? PrimaryFlag : 0) | (register.IsEligible ? EligibleFlag : 0));
        BinaryPrimitives.WriteSingleBigEndian(bytes.AsSpan(RegisterScoreAt), register.Score);
        return bytes;
    }

    public static byte[] Encode(CandidateFrame candidate)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Candidate, CandidateBytes);
        BinaryPrimitives.WriteSingleBigEndian(bytes.AsSpan(CandidateScoreAt), candidate.Score);
        return bytes;
    }

    public static byte[] Encode(InviteFrame invite) => EncodeInviteOrConfirm(FrameKind.Invite, invite.IsUrgent);

    public static byte[] Encode(ConfirmFrame confirm) => EncodeInviteOrConfirm(FrameKind.Confirm, confirm.IsConfirmed);

    public static Registered ToMessage(RegisteredFrame registered)
    {
        var message = new Registered
        {
            Outcome = (uint)registered.Outcome,
            PrimaryLeaves = (uint)registered.PrimaryLeaves,
            StandbyLeaves = (uint)registered.StandbyLeaves,
            NetworkSize = (uint)registered.NetworkSize,
        };
        foreach (var other in registered.Others)
            message.Others.Add(
                new SupernodeRecord
                {
                    Contact = ContactCodec.ToRecord(other.Contact),
                    PrimaryLeaves = (uint)other.PrimaryLeaves,
                    StandbyLeaves = (uint)other.StandbyLeaves,
                });
        if (registered.Rival is { } rival)
            message.Rival = new RivalRecord { Contact = ContactCodec.ToRecord(rival.Contact), Score = rival.Score };

        return message;
    }

    public static Announce ToMessage(AnnounceFrame announce) => new()
    {
        Contact = ContactCodec.ToRecord(announce.Contact),
        Role = (uint)announce.Role,
        Score = announce.Score,
        PrimaryLeaves = (uint)announce.PrimaryLeaves,
        StandbyLeaves = (uint)announce.StandbyLeaves,
        Supernodes = (uint)announce.Supernodes,
    };

    public static FrameError DecodeRegister(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, RegisterBytes);
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        var flags = bytes[FrameLayout.PrefixBytes];
        var score = BinaryPrimitives.ReadSingleBigEndian(bytes[RegisterScoreAt..]);
        if (flags > (PrimaryFlag | EligibleFlag) || bytes[FrameLayout.PrefixBytes + 1] != 0 || !IsScore(score))
            return FrameError.Malformed;

        frame = new RegisterFrame((flags & PrimaryFlag) != 0, score, (flags & EligibleFlag) != 0);
        return FrameError.None;
    }

    public static FrameError DecodeCandidate(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, CandidateBytes);
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        var score = BinaryPrimitives.ReadSingleBigEndian(bytes[CandidateScoreAt..]);
        if (!IsScore(score) || bytes[^2] != 0 || bytes[^1] != 0)
            return FrameError.Malformed;

        frame = new CandidateFrame(score);
        return FrameError.None;
    }

    public static FrameError DecodeInviteOrConfirm(FrameKind kind, in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, InviteOrConfirmBytes);
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        if (bytes[FrameLayout.PrefixBytes] > 1 || bytes[FrameLayout.PrefixBytes + 1] != 0)
            return FrameError.Malformed;

        var isSet = bytes[FrameLayout.PrefixBytes] == 1;
        frame = kind == FrameKind.Invite ? new InviteFrame(isSet) : new ConfirmFrame(isSet);
        return FrameError.None;
    }

    public static FrameError DecodeDetach(in EncodedFrame encoded, out Frame? frame)
    {
        var error = FrameLayout.CheckLength(encoded, FrameLayout.PrefixBytes);
        frame = error == FrameError.None ? DetachFrame.Instance : null;
        return error;
    }

    public static RegisteredFrame? FromMessage(Registered message)
    {
        if (message.Others.Count > MaxReferrals
            || message.Outcome is < (uint)RegisterOutcome.Primary or > (uint)RegisterOutcome.NotSupernode
            || message.NetworkSize > int.MaxValue
            || message.PrimaryLeaves > MaxLeaves
            || message.StandbyLeaves > MaxLeaves)
            return null;

        var others = new SupernodeLoad[message.Others.Count];
        for (var i = 0; i < others.Length; i++)
        {
            var other = message.Others[i];
            if (!ContactCodec.TryRead(other.Contact, out var contact) || other.PrimaryLeaves > MaxLeaves || other.StandbyLeaves > MaxLeaves)
                return null;

            others[i] = new SupernodeLoad(contact, (int)other.PrimaryLeaves, (int)other.StandbyLeaves);
        }

        Rival? rival = null;
        if (message.Rival is { } record)
        {
            if (!ContactCodec.TryRead(record.Contact, out var contact) || !IsScore(record.Score))
                return null;

            rival = new Rival(contact, record.Score);
        }

        return new RegisteredFrame(
            (RegisterOutcome)message.Outcome,
            (int)message.PrimaryLeaves,
            (int)message.StandbyLeaves,
            (int)message.NetworkSize,
            others,
            rival);
    }

    public static AnnounceFrame? FromMessage(Announce message) =>
        ContactCodec.TryRead(message.Contact, out var contact)
        && message.Role <= (uint)PeerRole.Supernode
        && IsScore(message.Score)
        && message.PrimaryLeaves <= MaxLeaves
        && message.StandbyLeaves <= MaxLeaves
        && message.Supernodes <= int.MaxValue
            ? new AnnounceFrame(
                contact,
                (PeerRole)message.Role,
                message.Score,
                (int)message.PrimaryLeaves,
                (int)message.StandbyLeaves,
                (int)message.Supernodes)
            : null;

    public static bool IsScore(float score) => score is >= 0 and <= 1;

    private static byte[] EncodeInviteOrConfirm(FrameKind kind, bool isSet)
    {
        var bytes = FrameLayout.CreateFrame(kind, InviteOrConfirmBytes);
        bytes[FrameLayout.PrefixBytes] = isSet ? (byte)1 : (byte)0;
        return bytes;
    }
}
