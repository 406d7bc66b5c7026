using System.Text;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Selects the broadcasts that match a named subscription's topic or pattern. Without a topic, it selects the application's broadcasts.
/// </summary>
internal sealed class MessageFilter(string topic)
{
    private readonly byte[] _topic = Encoding.UTF8.GetBytes(topic);
    private readonly string? _pattern = TopicOrPattern.PatternOf(topic);

    /// <summary>Whether a message is for the application, and not an internal message of relays, topics, status or claims.</summary>
    /// <remarks>A message with a client id comes from a relay's client, so the relays' own type does not make it internal.</remarks>
    public static bool IsForApplication(string type, string? clientId) =>
        type is not (InternalMessageTypes.Topic or InternalMessageTypes.Status or InternalMessageTypes.Conflict)
        && (type != InternalMessageTypes.Relay || clientId is not null);

    public bool Wants(EnvelopeBody message) => _topic.Length == 0 ? IsForApplication(message.Type, message.ClientId)
        : TopicMessage.TopicOf(message) is { IsEmpty: false } name
            && (name.SequenceEqual(_topic) || (_pattern is not null && TopicPattern.Matches(_pattern, Encoding.UTF8.GetString(name))));
}
