using System.Buffers;
using System.Globalization;
using System.Text;

namespace HyperToken.Rooms.Clients;

/// <summary>Writes JSON byte for byte like JavaScript. The caller writes the punctuation between values.</summary>
internal sealed class JsonWriter(int capacity)
{
    private static readonly SearchValues<byte> Special = SearchValues.Create(
        [.. Enumerable.Range(0, 0x20).Select(value => (byte)value), (byte)'"', (byte)'\\']);

    private readonly ArrayBufferWriter<byte> _bytes = new(capacity);

    /// <summary>The JSON written so far.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    /// <summary>Returns a text as a JSON string.</summary>
    public static ReadOnlySpan<byte> Quoted(string text)
    {
        var writer = new JsonWriter(text.Length + 2);
        writer.String(text);
        return writer.Written.Span;
    }

    /// <summary>Writes punctuation or other JSON as it is.</summary>
    public void Raw(ReadOnlySpan<byte> json) => _bytes.Write(json);

    /// <summary>Writes a text that is JSON already.</summary>
    public void Raw(string json) => Encoding.UTF8.GetBytes(json, _bytes);

    /// <summary>Writes a string. Lone surrogates are replaced.</summary>
    public void String(string text) => String(Encoding.UTF8.GetBytes(text));

    /// <summary>Writes a string, which must be valid UTF-8.</summary>
    public void String(ReadOnlySpan<byte> utf8)
    {
        Raw("\""u8);
        for (var at = utf8.IndexOfAny(Special); at >= 0; at = utf8.IndexOfAny(Special))
        {
            Raw(utf8[..at]);
            Escape(utf8[at]);
            utf8 = utf8[(at + 1)..];
        }

        Raw(utf8);
        Raw("\""u8);
    }

    /// <summary>Writes a number, or null for values that JSON cannot express.</summary>
    public void Number(double value)
    {
        if (double.IsFinite(value))
            _bytes.Advance(JavaScriptNumber.Write(value, _bytes.GetSpan(JavaScriptNumber.MaxBytes)));
        else
            Raw("null"u8);
    }

    /// <summary>Writes a number as a string, as JavaScript does with numeric keys.</summary>
    public void NumberString(double value)
    {
        Raw("\""u8);
        _bytes.Advance(JavaScriptNumber.Write(value, _bytes.GetSpan(JavaScriptNumber.MaxBytes)));
        Raw("\""u8);
    }

    /// <summary>Writes a date as a string, or null if it is outside JavaScript's range.</summary>
    /// <param name="milliseconds">Milliseconds since 1970.</param>
    public void Date(double milliseconds)
    {
        Span<byte> text = stackalloc byte[JavaScriptDate.MaxBytes];
        var length = JavaScriptDate.Write(milliseconds, text);
        if (length == 0)
            Raw("null"u8);
        else
            String(text[..length]);
    }

    /// <summary>Writes bytes the way JavaScript writes a byte array: as an object with the indices as keys.</summary>
    public void Bytes(ReadOnlySpan<byte> bytes)
    {
        Raw("{"u8);
        for (var i = 0; i < bytes.Length; i++)
        {
            Raw(i == 0 ? "\""u8 : ",\""u8);
            Integer(i);
            Raw("\":"u8);
            Integer(bytes[i]);
        }

        Raw("}"u8);
    }

    private void Integer(int value)
    {
        value.TryFormat(_bytes.GetSpan(JavaScriptNumber.MaxBytes), out var written, default, CultureInfo.InvariantCulture);
        _bytes.Advance(written);
    }

    private void Escape(byte value)
    {
        var letter = value switch
        {
            (byte)'"' or (byte)'\\' => value,
            (byte)'\b' => (byte)'b',
            (byte)'\f' => (byte)'f',
            (byte)'\n' => (byte)'n',
            (byte)'\r' => (byte)'r',
            (byte)'\t' => (byte)'t',
            _ => default,
        };
        if (letter == default)
            Raw([(byte)'\\', (byte)'u', (byte)'0', (byte)'0', HexDigit(value >> 4), HexDigit(value & 0xf)]);
        else
            Raw([(byte)'\\', letter]);
    }

    private static byte HexDigit(int value) => (byte)(value < 10 ? '0' + value : 'a' + value - 10);
}
