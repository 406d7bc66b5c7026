using System.Runtime.InteropServices;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using Akka.Actor;

namespace HyperToken.Serialization;

/// <summary>
/// Converts between the values of a peer's application and payloads: bytes as they are, a string as UTF-8, and all else as JSON. The
/// sender may be a stranger, so a payload names no class and no actor. Any thread may call it.
/// </summary>
internal sealed class Payloads(ActorSystem system) : IExtension
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly CheckedJson _json = new(system, [new PeerIdConverter()], hasOnlyDeclaredTypes: true, "Or send it as bytes.");

    public static Payloads For(ActorSystem system) => system.WithExtension<Payloads, Provider>();

    /// <exception cref="SerializationException">The value cannot be written, or would arrive changed.</exception>
    public ReadOnlyMemory<byte> Write(object value) => value switch
    {
        byte[] bytes => bytes,
        ReadOnlyMemory<byte> bytes => bytes,
        Memory<byte> bytes => bytes,
        ArraySegment<byte> bytes => bytes,
        string text => WriteText(text),
        _ => WriteJson(value),
    };

    /// <param name="payload">The payload.</param>
    /// <param name="isFromClient">Whether it is the whole message of a relay's client, which has the value in a field.</param>
    /// <exception cref="SerializationException">The payload is no such value.</exception>
    public T Read<T>(ReadOnlyMemory<byte> payload, bool isFromClient = false)
    {
        try
        {
            var value = typeof(T) == typeof(ReadOnlyMemory<byte>) ? (object)BytesOf(payload, isFromClient)
                : typeof(T) == typeof(byte[]) ? BytesOf(payload, isFromClient).ToArray()
                : isFromClient ? ReadFromClient(payload, typeof(T))
                : typeof(T) == typeof(string) ? StrictUtf8.GetString(payload.Span)
                : _json.Read(payload.Span, typeof(T));
            return (T)(value ?? throw new FormatException("It is null."));
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The application's constructors and setters may throw anything.
            throw new SerializationException($"The payload is no {typeof(T).Name}. {cause.Message}", cause);
        }
    }

    /// <summary>Returns the bytes that a page has sent as its payload. Any other message stays whole.</summary>
    private static ReadOnlyMemory<byte> BytesOf(ReadOnlyMemory<byte> message, bool isFromClient)
    {
        if (!isFromClient || !message.Span.EndsWith(",\"hasBytes\":true}"u8))
            return message;

        using var document = ParseFromClient(message);
        var payload = document.RootElement.GetProperty("payload");
        return payload.ValueKind == JsonValueKind.Object && payload.TryGetProperty("hypertoken:bytes", out var base64)
            ? base64.GetBytesFromBase64()
            : message;
    }

    /// <summary>A validator and a reader must not find different values, so a field that stands twice is refused.</summary>
    private static JsonDocument ParseFromClient(ReadOnlyMemory<byte> message) =>
        JsonDocument.Parse(message, new JsonDocumentOptions { AllowDuplicateProperties = false });

    private static byte[] WriteText(string text)
    {
        try
        {
            return StrictUtf8.GetBytes(text);
        }
        catch (EncoderFallbackException cause)
        {
            throw new SerializationException("The text cannot be sent, because it has half of a surrogate pair.", cause);
        }
    }

    private object? ReadFromClient(ReadOnlyMemory<byte> message, Type type)
    {
        using var document = ParseFromClient(message);
        return _json.Read(JsonMarshal.GetRawUtf8Value(document.RootElement.GetProperty("payload")), type);
    }

    private byte[] WriteJson(object value)
    {
        using var output = JsonOutput.Rent();
        _json.Write(value, output);
        return output.Content.ToArray();
    }

    private sealed class Provider : ExtensionIdProvider<Payloads>
    {
        public override Payloads CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
