using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>An object on its way to the subscribers of a topic, as a serializer has written it.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="SerializerId">The identifier of the serializer.</param>
/// <param name="Manifest">What the serializer needs to know the object's type.</param>
/// <param name="Content">The object.</param>
/// <param name="Sender">The path of the actor that published the object, or empty.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicMessage(string Topic, int SerializerId, string Manifest, ReadOnlyMemory<byte> Content, string Sender)
{
    /// <summary>The type of the broadcasts that carry such messages. Relays do not pass them to their clients.</summary>
    public const string MessageType = "hypertoken:topic";

    /// <summary>The payload of the broadcast.</summary>
    public byte[] ToPayload() => new TopicPayload
    {
        Topic = Topic,
        Serializer = SerializerId,
        Manifest = Manifest,
        Content = UnsafeByteOperations.UnsafeWrap(Content),
        Sender = Sender,
    }.ToByteArray();

    /// <summary>Whether a broadcast belongs to a topic, whose name is given in UTF-8. It reads only the first field.</summary>
    internal static bool IsOf(ReadOnlySpan<byte> topic, EnvelopeBody broadcast) =>
        broadcast is { Type: MessageType, ClientId: null, Payload: var payload }
        && ProtobufReader.TryReadField(ref payload, out var field, out _, out var name)
        && field == TopicPayload.TopicFieldNumber && name.Span.SequenceEqual(topic);

    /// <summary>Reads a broadcast. Returns null if it carries something else, or is malformed.</summary>
    public static TopicMessage? TryRead(EnvelopeBody broadcast)
    {
        ArgumentNullException.ThrowIfNull(broadcast);
        if (broadcast.Type != MessageType || broadcast.ClientId is not null)
            return null;

        try
        {
            var payload = TopicPayload.Parser.ParseFrom(broadcast.Payload.Span);
            return new TopicMessage(payload.Topic, payload.Serializer, payload.Manifest, payload.Content.Memory, payload.Sender);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
