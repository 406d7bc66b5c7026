using System.Buffers.Binary;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// Encodes and decodes the part of a broadcast frame that changes from hop to hop. The fields and their lengths in bytes are: prefix 2,
/// plan 1, time to live 1, hops 1, flags 1, height 2, message id 16. A <see cref="RegionScope"/> may follow. Its first byte is the number
/// of excluded regions, or 0 for one included region. Each region then takes 4 bytes.
/// </summary>
internal static class HopHeaderCodec
{
    public const int FixedBytes = FrameLayout.PrefixBytes + 6 + MessageId.Size;

    private const int RegionsAt = FixedBytes + 1;

    /// <summary>The flag that asks for the number of peers reached. The remaining bits hold the age.</summary>
    private const byte WantsReachFlag = 1;

    /// <summary>The bit of the height field that marks a scope. The flags byte has no free bit.</summary>
    private const ushort HasScopeBit = 0x8000;

    public static int LengthOf(in HopHeader header) => header.Scope is { } scope ? OffsetOf(scope.Regions.Length) : FixedBytes;

    public static byte[] Encode(in HopHeader header)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Broadcast, LengthOf(header));
        bytes[2] = (byte)header.Plan;
        bytes[3] = header.TimeToLive;
        bytes[4] = header.Hops;
        bytes[5] = (byte)((Math.Min(header.Age, HopHeader.MaxAge) << 1) | (header.WantsReach ? WantsReachFlag : 0));
        FrameLayout.WriteHeight(bytes.AsSpan(6), header.Height);
        header.Id.Write(bytes.AsSpan(8));
        if (header.Scope is not { } scope)
            return bytes;

        bytes[6] |= HasScopeBit >> 8;
        bytes[FixedBytes] = (byte)(scope.IsExclusion ? scope.Regions.Length : 0);
        for (var i = 0; i < scope.Regions.Length; i++)
            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(OffsetOf(i)), scope.Regions[i].Hash);

        return bytes;
    }

    public static FrameError Decode(ReadOnlySpan<byte> bytes, out HopHeader header)
    {
        header = default;
        if (bytes.Length < FixedBytes)
            return FrameError.Truncated;

        var heightField = BinaryPrimitives.ReadUInt16BigEndian(bytes[6..]);
        header = new HopHeader(
            MessageId.Read(bytes[8..]),
            (BroadcastPlan)bytes[2],
            TimeToLive: bytes[3],
            Hops: bytes[4],
            Height: (ushort)(heightField & ~HasScopeBit),
            WantsReach: (bytes[5] & WantsReachFlag) != 0,
            Age: (byte)(bytes[5] >> 1));

        // Accept unknown plans here: the router counts the ones it cannot forward.
        if (header is { Plan: 0 } or { Hops: 0 } or { Height: > PeerId.Bits })
            return FrameError.Malformed;

        return (heightField & HasScopeBit) == 0 ? FrameError.None : DecodeScope(bytes, ref header);
    }

    private static FrameError DecodeScope(ReadOnlySpan<byte> bytes, ref HopHeader header)
    {
        if (bytes.Length < RegionsAt)
            return FrameError.Truncated;

        int excluded = bytes[FixedBytes];
        if (excluded > RegionScope.MaxExcluded)
            return FrameError.Malformed;

        var regions = new RegionId[Math.Max(1, excluded)];
        if (bytes.Length < OffsetOf(regions.Length))
            return FrameError.Truncated;

        for (var i = 0; i < regions.Length; i++)
            regions[i] = new RegionId(BinaryPrimitives.ReadUInt32BigEndian(bytes[OffsetOf(i)..]));

        header = header with { Scope = excluded == 0 ? RegionScope.Only(regions[0]) : RegionScope.AllBut(regions) };
        return FrameError.None;
    }

    private static int OffsetOf(int region) => RegionsAt + (region * RegionId.Size);
}
