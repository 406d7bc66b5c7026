using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Payloads;

/// <summary>
/// Describes the delayed broadcast of an object that was first sent only to nodes with subscribers (a selective topic). The publisher
/// broadcasts it when it learns that a log wants the topic.
/// </summary>
/// <param name="Delay">The age of the object at the time of its broadcast.</param>
/// <param name="Dropped">
/// If not 0, the broadcast has no object, and reports this many objects that the publisher had already dropped.
/// </param>
internal readonly record struct LateBroadcast(TimeSpan Delay, ulong Dropped)
{
    /// <summary>Reads the payload of a topic's broadcast without copying it. Returns null if the broadcast was not late.</summary>
    public static LateBroadcast? Of(ReadOnlyMemory<byte> payload)
    {
        var delay = 0UL;
        var dropped = 0UL;
        while (ProtobufReader.TryReadField(ref payload, out var field, out var number, out _))
        {
            delay = field == TopicPayload.DelayMillisFieldNumber ? Math.Min(number, uint.MaxValue) : delay;
            dropped = field == TopicPayload.DroppedFieldNumber ? Math.Min(number, long.MaxValue) : dropped;
        }

        return delay == 0 && dropped == 0 ? null : new LateBroadcast(TimeSpan.FromMilliseconds((long)delay), dropped);
    }

    public static bool IsDroppedNotice(EnvelopeBody message) =>
        message is { Type: TopicMessage.MessageType, ClientId: null } && Of(message.Payload) is { Dropped: > 0 };

    /// <summary>Appends the <see cref="Delay"/> to a payload. Protobuf merges the fields of messages that follow each other.</summary>
    public byte[] AddTo(ReadOnlySpan<byte> payload) =>
        [.. payload, .. Write(new() { DelayMillis = (ulong)Delay.TotalMilliseconds })];

    /// <summary>
    /// Returns the payload that stands for the dropped objects. Their count comes first and the topic second, which is where
    /// <see cref="TopicMessage.TopicOf"/> looks for it.
    /// </summary>
    public byte[] ToDroppedNotice(string topic) =>
        AddTo([.. Write(new() { Dropped = Dropped }), .. Write(new() { Topic = topic, IsSelective = true })]);

    private static byte[] Write(TopicPayload fields) => fields.ToByteArray();
}
