using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace HyperToken.Serialization;

/// <summary>The buffer for one message of <see cref="FastJson"/>. Disposing keeps it for the thread's next message.</summary>
internal sealed class JsonOutput : IDisposable
{
    private const int MaxKeptBytes = 64 << 10;

    /// <summary>Up to this many objects, a search is cheaper than giving each a hash code.</summary>
    private const int MaxSearched = 32;

    [ThreadStatic]
    private static JsonOutput? _idle;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly List<object> _first = [];
    private HashSet<object>? _all;

    private JsonOutput() => Json = new(_buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true });

    public Utf8JsonWriter Json { get; }

    /// <summary>Whether the message holds a type that no earlier message held.</summary>
    public bool HasNewType { get; set; }

    public ReadOnlyMemory<byte> Content => _buffer.WrittenMemory;

    public static JsonOutput Rent()
    {
        var output = _idle ?? new JsonOutput();
        _idle = null;
        return output;
    }

    public static JsonEncodedText Encode(string text) => JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);

    /// <summary>False if the text has half of a surrogate pair, of which <see cref="ExactJson"/> warns.</summary>
    public static bool IsWellFormed(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var index)
        {
            if (Rune.DecodeFromUtf16(text[index..], out _, out var length) != OperationStatus.Done)
                return false;

            text = text[(index + length)..];
        }

        return true;
    }

    /// <summary>False if the message already holds this object. Only Json.NET keeps the two references together.</summary>
    public bool IsFirstUse(object value)
    {
        if (_first.Count == MaxSearched)
            return (_all ??= new(_first, ReferenceEqualityComparer.Instance)).Add(value);

        foreach (var earlier in _first)
        {
            if (ReferenceEquals(earlier, value))
                return false;
        }

        _first.Add(value);
        return true;
    }

    public void EndWith(ReadOnlySpan<byte> mark)
    {
        Json.Flush();
        _buffer.Write(mark);
    }

    public void Dispose()
    {
        Json.Reset();
        _buffer.ResetWrittenCount();
        _first.Clear();
        _all = null;
        HasNewType = false;
        _idle = _buffer.Capacity <= MaxKeptBytes ? this : null;
    }
}
