using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace HyperToken.Serialization;

/// <summary>The buffer for one message. Disposing keeps it for the thread's next message.</summary>
internal sealed class JsonOutput : IDisposable
{
    /// <summary>ASP.NET Core binds 64 levels, and a value that names its type may take two.</summary>
    public const int MaxDepth = 128;

    private const int MaxKeptBytes = 64 << 10;

    [ThreadStatic]
    private static JsonOutput? _idle, _current;

    private readonly ArrayBufferWriter<byte> _buffer = new();

    /// <summary>The message that was being written when one of its getters published this one.</summary>
    private JsonOutput? _outer;
    private bool _isInDoubt;

    private JsonOutput() => Writer = new(_buffer, new() { Encoder = Encoder, MaxDepth = MaxDepth, SkipValidation = true });

    /// <summary>Messages are no HTML, so they need only the escapes that JSON requires.</summary>
    public static JavaScriptEncoder Encoder => JavaScriptEncoder.UnsafeRelaxedJsonEscaping;

    public Utf8JsonWriter Writer { get; }

    public ReadOnlyMemory<byte> Content => _buffer.WrittenMemory;

    /// <summary>Whether only reading the message back can show that it is unchanged. Half of a surrogate pair becomes U+FFFD.</summary>
    public bool IsInDoubt => _isInDoubt || _buffer.WrittenSpan.IndexOf(@"\uFFFD"u8) >= 0;

    public static JsonOutput Rent()
    {
        var output = _idle ?? new JsonOutput();
        _idle = null;
        output._outer = _current;
        return _current = output;
    }

    /// <summary>Marks the message that this thread is writing. System.Text.Json passes no context to converters and callbacks.</summary>
    public static void Doubt() => _current?._isInDoubt = true;

    public void Dispose()
    {
        Writer.Reset();
        _buffer.ResetWrittenCount();
        _isInDoubt = false;
        _current = _outer;
        _outer = null;
        _idle = _buffer.Capacity <= MaxKeptBytes ? this : null;
    }
}
