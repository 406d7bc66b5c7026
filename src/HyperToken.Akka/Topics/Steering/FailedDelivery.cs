using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Serialization;
using HyperToken.TopicHosts;

namespace HyperToken.Topics;

/// <summary>
/// A message that is parked, or that has failed and will be redelivered. Its content is available only while its subscription runs.
/// </summary>
/// <remarks>Content is also missing if it is only on another node, and beyond the first few thousand messages of a list.</remarks>
public sealed record FailedDelivery
{
    /// <summary>Its <see cref="Confirmable.Id"/>.</summary>
    public required string Id { get; init; }

    /// <summary>The number of attempts that have failed.</summary>
    public int Attempts { get; init; }

    /// <summary>The reason for the last failure.</summary>
    public string Cause { get; init; } = "";

    /// <summary>Whether it waits for an operator.</summary>
    public bool IsParked { get; init; }

    /// <summary>The topic that it was published to, or null.</summary>
    public string? Topic { get; init; }

    /// <summary>The time of publication by the publisher's clock, or null.</summary>
    public DateTimeOffset? PublishedAt { get; init; }

    /// <summary>The type name that the publisher gave the object, or null.</summary>
    public string? MessageType { get; init; }

    /// <summary>The object, or null if it is too long for <see cref="Content"/> or this node cannot read it.</summary>
    public object? Message { get; init; }

    /// <summary>The first 16 KiB of the serialized object. The subscription retains the whole object.</summary>
    public ReadOnlyMemory<byte> Content { get; init; }

    /// <summary>The full length of the serialized object, in bytes.</summary>
    public int ContentLength { get; init; }

    internal static FailedDelivery Of(FailedMessage failed, TopicReader? reader)
    {
        var message = failed.Payload.IsEmpty ? null : TopicMessage.TryRead(failed.Payload.Span);

        // A broadcast of raw bytes has an empty topic, and no object.
        var isObject = message is { Topic.Length: > 0 };
        return new FailedDelivery
        {
            Id = ObjectStamp.FormatId(failed.Id),
            Attempts = failed.Attempts,
            Cause = failed.Cause,
            IsParked = failed.IsParked,
            Topic = isObject ? message!.Topic : null,
            PublishedAt = message is null ? null : new ObjectStamp(failed.Id, new Instant(failed.PublishedAt)).Time,
            MessageType = isObject ? ObjectTypes.FindName(message!) : null,
            Message = isObject && message!.Content.Length == failed.ContentBytes ? reader?.Read(message, MessageTypes.All)?.Content : null,
            Content = message?.Content ?? default,
            ContentLength = failed.ContentBytes,
        };
    }
}
