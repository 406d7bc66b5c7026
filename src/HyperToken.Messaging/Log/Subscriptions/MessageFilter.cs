using System.Text;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Selects the broadcasts that match a named subscription's topic or pattern. Without a topic, it selects the application's broadcasts.
/// </summary>
internal sealed class MessageFilter(string topic)
{
    private readonly byte[] _topic = Encoding.UTF8.GetBytes(topic);
    private readonly string? _pattern = TopicOrPattern.PatternOf(topic);

    public bool Wants(EnvelopeBody message) => _topic.Length == 0
        ? InternalMessageTypes.IsForApplication(message.Type, message.ClientId)
        : TopicMessage.TopicOf(message) is { IsEmpty: false } name
            && (name.SequenceEqual(_topic) || (_pattern is not null && TopicPattern.Matches(_pattern, Encoding.UTF8.GetString(name))));
}
