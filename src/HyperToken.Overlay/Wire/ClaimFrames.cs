using System.Buffers.Binary;
using Google.Protobuf;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Wire;

/// <summary>Asks the receiver to keep a claim.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
/// <param name="Claim">The claim as its author signed it.</param>
internal sealed record KeepClaimFrame(ulong Request, Claim Claim) : Frame
{
    public override FrameKind Kind => FrameKind.KeepClaim;
}

/// <summary>Asks for the claims of a key.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
/// <param name="Key">The key.</param>
internal sealed record FindClaimsFrame(ulong Request, PeerId Key) : Frame
{
    public override FrameKind Kind => FrameKind.FindClaims;
}

/// <summary>Answers a <see cref="KeepClaimFrame"/> or a <see cref="FindClaimsFrame"/>.</summary>
/// <param name="Request">The number of the request.</param>
/// <param name="Outcome">Why a claim was not kept, otherwise <see cref="ClaimOutcome.Kept"/>.</param>
/// <param name="Claims">The claims of the key that the sender keeps now: none, one, or two that conflict. They are unverified.</param>
internal sealed record KeptClaimsFrame(ulong Request, ClaimOutcome Outcome, IReadOnlyList<Claim> Claims) : Frame
{
    public override FrameKind Kind => FrameKind.KeptClaims;

    /// <summary>The keepers that the sender knows, itself included. It lists no silent ones to a lookup, but counts them here.</summary>
    public int KnownKeepers { get; init; }

    /// <summary>The <see cref="PeerId.Prefix"/> of each keeper that a newcomer may never meet, but must not outvote.</summary>
    public IReadOnlyList<ulong> Neighbours { get; init; } = [];

    public KeeperState State { get; init; }
}

/// <summary>What a keeper says about itself in each response. The values are on the wire.</summary>
[Flags]
internal enum KeeperState
{
    None = 0,

    /// <summary>
    /// It knows <see cref="CompareClaimsFrame"/> and records. A keeper without this flag sets no other, lists all its keys, and would take
    /// a record for a forged claim.
    /// </summary>
    Compares = 1,

    /// <summary>It has caught up with its neighbours, and has not lost so many since then that they could decide without it.</summary>
    Established = 2,

    /// <summary>It has caught up on the key of the request, so it has every claim that a majority has confirmed with it.</summary>
    Votes = 4,

    /// <summary>It is catching up now, so it may vote soon.</summary>
    CatchingUp = 8,

    /// <summary>It refuses new keys.</summary>
    Full = 16,

    /// <summary>It drains, or is a leaf.</summary>
    Leaving = 32,

    /// <summary>It has a file, or its operator has chosen memory.</summary>
    Lasting = 64,

    /// <summary>It has no claim at all.</summary>
    Empty = 128,

    /// <summary>By its clock, the value of the record in the response has ended.</summary>
    ValueEnded = 256,
}

/// <summary>The fields that a version of a record adds to a claim.</summary>
/// <param name="Name">The name that its author has given it.</param>
/// <param name="Version">At least 1. Only the highest counts.</param>
/// <param name="ValueUntilUnixSeconds">When its value ends, which is no later than the expiry.</param>
internal sealed record NamedRecordHeader(string Name, long Version, long ValueUntilUnixSeconds);

/// <summary>A key with the tag (a hash) of its claims.</summary>
internal readonly record struct ListedKey(PeerId Key, ClaimTag Tag);

/// <summary>Lists claims that the sender keeps and the receiver should keep, too.</summary>
/// <param name="Keys">At least one, at most <see cref="MaxKeys"/>.</param>
internal sealed record ClaimDigestFrame(IReadOnlyList<ListedKey> Keys) : Frame
{
    public const int MaxKeys = 1024;

    public override FrameKind Kind => FrameKind.ClaimDigest;
}

/// <summary>
/// Encodes and decodes the frames about claims. Returns null for invalid messages.
/// <list type="table">
/// <item><term>FindClaims</term><description>request 8 bytes, key 32: 42 with the frame prefix</description></item>
/// <item><term>ClaimDigest</term><description>for each key: key 32 bytes, tag 16</description></item>
/// <item><term>KeepClaim, KeptClaims</term><description>a message of overlay.proto</description></item>
/// </list>
/// </summary>
internal static class ClaimFrameCodec
{
    private const int RequestAt = FrameLayout.PrefixBytes;
    private const int KeyAt = RequestAt + 8;

    public const int DigestEntryBytes = PeerId.Size + ClaimTag.Size;
    public const int FindClaimsBytes = KeyAt + PeerId.Size;

    public static int LengthOf(ClaimDigestFrame digest) => FrameLayout.PrefixBytes + (digest.Keys.Count * DigestEntryBytes);

    public static byte[] Encode(FindClaimsFrame find)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.FindClaims, FindClaimsBytes);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(RequestAt), find.Request);
        find.Key.Write(bytes.AsSpan(KeyAt));
        return bytes;
    }

    public static byte[] Encode(ClaimDigestFrame digest)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.ClaimDigest, LengthOf(digest));
        WriteKeys(digest.Keys, bytes.AsSpan(FrameLayout.PrefixBytes));
        return bytes;
    }

    public static void WriteKeys(IReadOnlyList<ListedKey> keys, Span<byte> bytes)
    {
        foreach (var (key, tag) in keys)
        {
            key.Write(bytes);
            tag.Write(bytes[PeerId.Size..]);
            bytes = bytes[DigestEntryBytes..];
        }
    }

    public static ListedKey[]? TryReadKeys(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % DigestEntryBytes != 0 || bytes.Length / DigestEntryBytes > ClaimDigestFrame.MaxKeys)
            return null;

        var keys = new ListedKey[bytes.Length / DigestEntryBytes];
        for (var i = 0; i < keys.Length; i++)
        {
            var entry = bytes.Slice(i * DigestEntryBytes, DigestEntryBytes);
            keys[i] = new ListedKey(new PeerId(entry[..PeerId.Size]), ClaimTag.Read(entry[PeerId.Size..]));
        }

        return keys;
    }

    public static FrameError DecodeFindClaims(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, FindClaimsBytes);
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        frame = new FindClaimsFrame(BinaryPrimitives.ReadUInt64BigEndian(bytes[RequestAt..]), new PeerId(bytes[KeyAt..]));
        return FrameError.None;
    }

    public static FrameError DecodeDigest(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var bytes = encoded.Head.Span[FrameLayout.PrefixBytes..];
        if (encoded.Tail.Length > 0)
            return FrameError.Oversized;
        if (bytes.Length < DigestEntryBytes)
            return FrameError.Truncated;
        if (TryReadKeys(bytes) is not { } keys)
            return FrameError.Malformed;

        frame = new ClaimDigestFrame(keys);
        return FrameError.None;
    }

    public static Messages.KeepClaim ToMessage(KeepClaimFrame keep) => new() { Request = keep.Request, Claim = ToMessage(keep.Claim) };

    public static Messages.KeptClaims ToMessage(KeptClaimsFrame kept) => new()
    {
        Request = kept.Request,
        Outcome = (uint)(kept.Outcome > ClaimOutcome.Busy ? ClaimOutcome.Full : kept.Outcome),
        Refusal = kept.Outcome > ClaimOutcome.Busy ? (uint)kept.Outcome : 0,
        State = (uint)kept.State,
        Claims = { kept.Claims.Where(each => each.Record is null).Select(ToMessage) },
        Records = { kept.Claims.Where(each => each.Record is not null).Select(ToMessage) },
        KnownKeepers = (uint)kept.KnownKeepers,
        Neighbours = { kept.Neighbours },
    };

    public static KeepClaimFrame? FromMessage(Messages.KeepClaim message) =>
        message.Claim is not null && TryRead(message.Claim) is { } claim ? new KeepClaimFrame(message.Request, claim) : null;

    public static KeptClaimsFrame? FromMessage(Messages.KeptClaims message) =>
        message.Outcome is >= (uint)ClaimOutcome.Kept and <= (uint)ClaimOutcome.Busy
        && message.Claims.Count + message.Records.Count <= 2
        && TryReadAll([.. message.Claims, .. message.Records]) is { } claims
            ? new KeptClaimsFrame(message.Request, OutcomeOf(message), claims)
            {
                State = (KeeperState)message.State,
                KnownKeepers = (int)Math.Min(message.KnownKeepers, int.MaxValue),
                Neighbours = [.. message.Neighbours.Take(KeeperRange.MaxPeers)],
            }
            : null;

    public static Messages.Claim ToMessage(Claim claim) => new()
    {
        Key = UnsafeByteOperations.UnsafeWrap(claim.Key.ToByteArray()),
        Until = (ulong)claim.UntilUnixSeconds,
        Value = UnsafeByteOperations.UnsafeWrap(claim.Value),
        PublicKey = UnsafeByteOperations.UnsafeWrap(claim.PublicKey),
        Signature = UnsafeByteOperations.UnsafeWrap(claim.Signature),
        Record = claim.Record is { } record
            ? new Messages.NamedRecord { Name = record.Name, Version = record.Version, ValueUntil = (ulong)record.ValueUntilUnixSeconds }
            : null,
    };

    /// <summary>Reads claims. Returns null if one of them is malformed.</summary>
    public static Claim[]? TryReadAll(IReadOnlyList<Messages.Claim> messages)
    {
        var claims = new Claim[messages.Count];
        for (var i = 0; i < claims.Length; i++)
        {
            if (TryRead(messages[i]) is not { } claim)
                return null;

            claims[i] = claim;
        }

        return claims;
    }

    public static Claim? TryRead(Messages.Claim message) =>
        message.Key.Length == PeerId.Size && message.Until <= (ulong)Claim.MaxUnixSeconds
        && (message.Record is null || (message.Record.Version > 0 && message.Record.ValueUntil <= message.Until))
            ? Claim.FromWire(
                new PeerId(message.Key.Span), (long)message.Until, message.Value.Memory, message.PublicKey.Memory, message.Signature.Memory,
                message.Record is { } record ? new NamedRecordHeader(record.Name, record.Version, (long)record.ValueUntil) : null)
            : null;

    private static ClaimOutcome OutcomeOf(Messages.KeptClaims message) =>
        (ClaimOutcome)(message.Refusal is > (uint)ClaimOutcome.Busy and <= (uint)ClaimOutcome.NoFile ? message.Refusal : message.Outcome);
}
