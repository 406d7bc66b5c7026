using Akka.Actor;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Identity;
using HyperToken.Serialization;

namespace HyperToken;

/// <summary>
/// Reports that a subscription has missed messages: no peer retains them, the node cannot read them, or the buffer was full. The
/// subscription continues. A gap needs no confirmation, and may be reported again after a crash. A gap without a count means that messages
/// <i>may</i> be lost, for example the last messages of a publisher that stopped while no node could reach it.
/// </summary>
/// <param name="Topic">The subscription's topic, or empty for a subscription to a peer's broadcasts.</param>
/// <param name="Name">The name of the subscription or the group, or empty if it has none.</param>
/// <param name="Publisher">The peer that published the messages, if that is known.</param>
/// <param name="Count">
/// The number of missed messages, if known. It includes messages of other topics only if no node remembers their topic.
/// </param>
public sealed record SubscriptionGap(string Topic, string Name, PeerId? Publisher, long? Count) : INoSerializationVerificationNeeded
{
    /// <summary>Whether the message has arrived, but no serializer of this node can read it.</summary>
    public bool IsUnreadable { get; init; }

    /// <summary>The <see cref="Confirmable.Id"/> of a message that cannot be read, if that is known.</summary>
    public string? MessageId { get; init; }

    /// <summary>The type name that the publisher gave the unreadable message, if known.</summary>
    public string? MessageType { get; init; }

    /// <summary>Ignores the id and the type, because the same gap lacks them when it is reported again after a crash.</summary>
    public bool Equals(SubscriptionGap? other) =>
        (Topic, Name, Publisher, Count, IsUnreadable) == (other?.Topic, other?.Name, other?.Publisher, other?.Count, other?.IsUnreadable);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(Topic, Name, Publisher, Count, IsUnreadable);

    internal static SubscriptionGap Of(SubscriptionKey key, LogGap gap) => new(key.DisplayTopic, key.Name, gap.Publisher, gap.Count)
    {
        IsUnreadable = gap.IsUnreadable,
        MessageId = gap.Message is null ? null : ObjectStamp.Of(gap.Message, arrivedAt: default).ToString(),
        MessageType = gap.Message is not null && TopicMessage.TryRead(gap.Message) is { } message ? ObjectTypes.FindName(message) : null,
    };
}
