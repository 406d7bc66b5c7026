using System.Buffers.Binary;
using Google.Protobuf;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Wire;

/// <summary>Asks a keeper what it has in some ranges of keys.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
/// <param name="Ranges">At most <see cref="MaxRanges"/>.</param>
/// <param name="Step">What the response has.</param>
internal sealed record CompareClaimsFrame(ulong Request, IReadOnlyList<IdRange> Ranges, CompareStep Step) : Frame
{
    public const int MaxRanges = 64;

    public override FrameKind Kind => FrameKind.CompareClaims;
}

/// <summary>The values are on the wire.</summary>
internal enum CompareStep
{
    /// <summary>The keys of each range that has few, and the summaries of the parts of the others.</summary>
    Details,

    /// <summary>The summaries of the ranges, and of those that the keeper hands over to the sender.</summary>
    All,

    /// <summary>The summaries of the parts of the ranges that the keeper should keep too.</summary>
    Shared,
}

/// <summary>Answers a <see cref="CompareClaimsFrame"/>. Ranges without keys are left out.</summary>
internal sealed record ClaimRangesFrame(ulong Request, IReadOnlyList<RangeSummary> Summaries, IReadOnlyList<ListedKey> Keys) : Frame
{
    public const int MaxSummaries = 1024;

    public override FrameKind Kind => FrameKind.ClaimRanges;

    /// <summary>Whether the keeper is busy, or cannot read its claims.</summary>
    public bool HasFailed { get; init; }
}

internal readonly record struct RangeSummary(IdRange Range, Fingerprint Fingerprint);

/// <summary>Stands for a set of keys with their claims: the sum of their hashes, so that one key can be added or taken away.</summary>
internal readonly record struct Fingerprint(long Count, UInt128 Sum)
{
    public static Fingerprint operator +(Fingerprint one, Fingerprint other) => new(one.Count + other.Count, one.Sum + other.Sum);

    public static Fingerprint operator -(Fingerprint one, Fingerprint other) => new(one.Count - other.Count, one.Sum - other.Sum);

    /// <summary>All conflicts have the same tag, so the key's first bits are part of the sum.</summary>
    public static Fingerprint Of(ListedKey key) => new(1, new UInt128(key.Tag.High, key.Tag.Low) + key.Key.Prefix);

    public static Fingerprint Of(IEnumerable<ListedKey> keys) => keys.Aggregate(default(Fingerprint), (sum, key) => sum + Of(key));
}

/// <summary>Converts the frames that compare claims. Returns null for invalid messages.</summary>
internal static class ClaimRangeCodec
{
    private const int SumBytes = 16;

    public static Messages.CompareClaims ToMessage(CompareClaimsFrame compare) =>
        new() { Request = compare.Request, Ranges = { compare.Ranges.Select(ToMessage) }, Step = (uint)compare.Step };

    public static Messages.ClaimRanges ToMessage(ClaimRangesFrame ranges)
    {
        var keys = new byte[ranges.Keys.Count * ClaimFrameCodec.DigestEntryBytes];
        ClaimFrameCodec.WriteKeys(ranges.Keys, keys);
        return new Messages.ClaimRanges
        {
            Request = ranges.Request,
            Summaries = { ranges.Summaries.Select(ToMessage) },
            Keys = UnsafeByteOperations.UnsafeWrap(keys),
            HasFailed = ranges.HasFailed,
        };
    }

    public static CompareClaimsFrame? FromMessage(Messages.CompareClaims message) =>
        message is { Ranges.Count: <= CompareClaimsFrame.MaxRanges, Step: <= (uint)CompareStep.Shared } && message.Ranges.All(IsValid)
            ? new CompareClaimsFrame(message.Request, [.. message.Ranges.Select(Read)], (CompareStep)message.Step)
            : null;

    public static ClaimRangesFrame? FromMessage(Messages.ClaimRanges message) =>
        message.Summaries.Count <= ClaimRangesFrame.MaxSummaries && message.Summaries.All(IsValid)
        && ClaimFrameCodec.TryReadKeys(message.Keys.Span) is { } keys
            ? new ClaimRangesFrame(message.Request, [.. message.Summaries.Select(Read)], keys) { HasFailed = message.HasFailed }
            : null;

    private static Messages.KeyRange ToMessage(IdRange range) =>
        new() { Bits = (uint)range.Bits, Prefix = ByteString.CopyFrom(range.First.ToByteArray(), 0, (range.Bits + 7) / 8) };

    private static Messages.RangeSummary ToMessage(RangeSummary summary)
    {
        Span<byte> sum = stackalloc byte[SumBytes];
        BinaryPrimitives.WriteUInt128BigEndian(sum, summary.Fingerprint.Sum);
        return new() { Range = ToMessage(summary.Range), Count = (ulong)summary.Fingerprint.Count, Sum = ByteString.CopyFrom(sum) };
    }

    private static bool IsValid(Messages.KeyRange? range) =>
        range is { Bits: <= PeerId.Bits } && range.Prefix.Length == (range.Bits + 7) / 8;

    private static bool IsValid(Messages.RangeSummary summary) =>
        IsValid(summary.Range) && summary is { Count: <= int.MaxValue, Sum.Length: SumBytes };

    private static IdRange Read(Messages.KeyRange range)
    {
        Span<byte> first = stackalloc byte[PeerId.Size];
        range.Prefix.Span.CopyTo(first);
        return new IdRange(new PeerId(first), (int)range.Bits);
    }

    private static RangeSummary Read(Messages.RangeSummary summary) =>
        new(Read(summary.Range), new Fingerprint((long)summary.Count, BinaryPrimitives.ReadUInt128BigEndian(summary.Sum.Span)));
}
