using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// Writes fields of a protobuf message straight into a frame. Generated classes allocate an object for each nested message and list, which
/// would be most of a busy peer's garbage.
/// </summary>
internal ref struct ProtobufWriter(Span<byte> bytes)
{
    private const int Varint = 0;
    private const int Fixed64 = 1;
    private const int LengthDelimited = 2;

    private Span<byte> _rest = bytes;

    /// <summary>The length of a varint in bytes.</summary>
    public static int LengthOf(ulong number) => (BitOperations.Log2(number | 1) / 7) + 1;

    /// <summary>The length of a varint field with a field number below 16, as <see cref="WriteField(int, ulong)"/> writes it.</summary>
    public static int LengthOfField(ulong number) => number == 0 ? 0 : 1 + LengthOf(number);

    /// <summary>The length of a length-delimited field with a field number below 16.</summary>
    public static int LengthOfDelimitedField(int contentLength) => 1 + LengthOf((ulong)contentLength) + contentLength;

    /// <summary>The length of a field as <see cref="WriteFixed"/> writes it.</summary>
    public static int LengthOfFixed(ulong number) => number == 0 ? 0 : 1 + sizeof(ulong);

    /// <summary>The length of a field as <see cref="WriteText"/> writes it.</summary>
    public static int LengthOfText(string text) => LengthOfDelimitedField(Encoding.UTF8.GetByteCount(text));

    /// <summary>Writes a field of type fixed64. 0 is left out.</summary>
    public void WriteFixed(int field, ulong number)
    {
        if (number == 0)
            return;

        Write((ulong)((field << 3) | Fixed64));
        BinaryPrimitives.WriteUInt64LittleEndian(Reserve(sizeof(ulong)), number);
    }

    /// <summary>Writes a field of type string, even an empty one.</summary>
    public void WriteText(int field, string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        BeginField(field, length);
        Encoding.UTF8.GetBytes(text, Reserve(length));
    }

    /// <summary>Writes a field of type uint32, uint64 or bool. As usual in protobuf, 0 is left out.</summary>
    public void WriteField(int field, ulong number)
    {
        if (number == 0)
            return;

        Write((ulong)((field << 3) | Varint));
        Write(number);
    }

    /// <summary>Writes a field of type bytes.</summary>
    public void WriteField(int field, ReadOnlySpan<byte> content)
    {
        BeginField(field, content.Length);
        content.CopyTo(Reserve(content.Length));
    }

    /// <summary>Begins a field of type bytes, a nested message or a packed list, and writes how long its content will be.</summary>
    public void BeginField(int field, int length)
    {
        Write((ulong)((field << 3) | LengthDelimited));
        Write((ulong)length);
    }

    /// <summary>Writes a varint without a tag, as in a packed list.</summary>
    public void Write(ulong number)
    {
        var length = 0;
        for (; number >= 0x80; number >>= 7)
            _rest[length++] = (byte)(number | 0x80);

        _rest[length++] = (byte)number;
        _rest = _rest[length..];
    }

    /// <summary>Reserves the next bytes for the caller to fill.</summary>
    public Span<byte> Reserve(int length)
    {
        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
