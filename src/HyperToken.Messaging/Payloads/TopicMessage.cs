using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Payloads;

/// <summary>A serialized object on its way to the subscribers of a topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="SerializerId">The identifier of the serializer.</param>
/// <param name="Manifest">The serializer's manifest, which identifies the object's type.</param>
/// <param name="Content">The serialized object.</param>
/// <param name="Sender">The path of the actor that published the object, or empty.</param>
internal sealed record TopicMessage(string Topic, int SerializerId, string Manifest, ReadOnlyMemory<byte> Content, string Sender)
{
    /// <summary>The type of the broadcasts that carry such messages. Relays do not pass them to their clients.</summary>
    public const string MessageType = InternalMessageTypes.Topic;

    /// <summary>Whether it goes only to nodes with subscribers, through a session. Its broadcast, if any, is for logs.</summary>
    internal bool IsSelective { get; init; }

    /// <summary>The trace context of the publishing span, or empty.</summary>
    internal string TraceParent { get; init; } = "";

    /// <summary>Only written. <see cref="ObjectTypeName"/> reads it on demand.</summary>
    internal string TypeName { get; init; } = "";

    /// <summary>The encoded <see cref="TopicMetadata"/>, or null.</summary>
    internal byte[]? Metadata { get; init; }

    /// <summary>The object's id and publication time, or the default if the payload has none, as a stored one may.</summary>
    internal ObjectStamp Stamp { get; init; }

    /// <summary>The payload of the broadcast.</summary>
    public byte[] ToPayload() => TopicPayloadCodec.Encode(this);

    /// <summary>
    /// Returns a broadcast's topic in UTF-8, or no bytes if it has none. The topic is the first field, or the second after a count of
    /// dropped objects, so the rest is not read.
    /// </summary>
    internal static ReadOnlySpan<byte> TopicOf(EnvelopeBody broadcast) =>
        broadcast is { Type: MessageType, ClientId: null, Payload: var payload }
        && ProtobufReader.TryReadField(ref payload, out var field, out _, out var name)
        && (field != TopicPayload.DroppedFieldNumber || ProtobufReader.TryReadField(ref payload, out field, out _, out name))
        && field == TopicPayload.TopicFieldNumber ? name.Span : [];

    /// <summary>Reads a broadcast. Returns null if it carries something else, or is malformed.</summary>
    public static TopicMessage? TryRead(EnvelopeBody broadcast)
    {
        ArgumentNullException.ThrowIfNull(broadcast);
        return broadcast is { Type: MessageType, ClientId: null } ? TryRead(broadcast.Payload.Span) : null;
    }

    /// <summary>
    /// Reads a broadcast for this node's subscribers. Returns null for a selective topic, which they get through a session.
    /// </summary>
    internal static TopicMessage? TryReadForSubscribers(EnvelopeBody broadcast) =>
        TryRead(broadcast) is { IsSelective: false } message ? message : null;

    /// <summary>Returns null if the payload is malformed.</summary>
    internal static TopicMessage? TryRead(ReadOnlySpan<byte> bytes) => TopicPayloadCodec.TryDecode(bytes);
}
