using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace HyperToken.Overlay.Wire;

/// <summary>Iterates over the fields of a protobuf message in place. The generated parser would copy each of them.</summary>
internal ref struct FieldReader(ReadOnlySpan<byte> bytes)
{
    private const int MaxVarintBytes = 10;
    private const int MaxFieldNumber = (1 << 29) - 1;

    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _start;

    public int FieldNumber { get; private set; }

    public WireFormat.WireType Type { get; private set; }

    /// <summary>The field's value if it is a varint, or the length of its content.</summary>
    public ulong ValueOrLength { get; private set; }

    /// <summary>The position after the field.</summary>
    public int End { get; private set; }

    /// <summary>
    /// Whether all fields were read. If this is false after <see cref="MoveNext"/> has returned false, the message is malformed.
    /// </summary>
    public readonly bool IsAtEnd => End == _bytes.Length;

    /// <summary>The bytes of a length-delimited, fixed32 or fixed64 field.</summary>
    public readonly ReadOnlySpan<byte> Content => _bytes[_start..End];

    /// <summary>Returns the content as a part of the memory that holds the message.</summary>
    public readonly ReadOnlyMemory<byte> ContentIn(ReadOnlyMemory<byte> message) => message[_start..End];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        var at = End;

        // Reject field numbers out of range. Peers of HyperToken 0.1 use the generated parser, which would misread or reject them.
        if (!TryReadVarint(ref at, out var tag) || tag >> 3 is 0 or > MaxFieldNumber)
            return false;

        var type = (WireFormat.WireType)(tag & 7);
        var number = 0UL;
        if (type is WireFormat.WireType.Varint or WireFormat.WireType.LengthDelimited && !TryReadVarint(ref at, out number))
            return false;

        var length = type switch
        {
            WireFormat.WireType.Varint => 0UL,
            WireFormat.WireType.LengthDelimited => number,
            WireFormat.WireType.Fixed32 => 4UL,
            WireFormat.WireType.Fixed64 => 8UL,
            _ => ulong.MaxValue, // An unsupported wire type fails the length check below.
        };
        if (length > (ulong)(_bytes.Length - at))
            return false;

        FieldNumber = (int)(tag >> 3);
        Type = type;
        ValueOrLength = number;
        _start = at;
        End = at + (int)length;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly bool TryReadVarint(ref int at, out ulong number)
    {
        number = 0;
        for (var shift = 0; shift < 7 * MaxVarintBytes && at < _bytes.Length; shift += 7)
        {
            var part = _bytes[at++];
            number |= (ulong)(part & 0x7F) << shift;
            if (part <= 0x7F)
                return true;
        }

        return false;
    }
}
