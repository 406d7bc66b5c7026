using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Runtime.Serialization;
using System.Text;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>Makes objects of the messages of topics. Any thread may call it.</summary>
internal sealed partial class TopicReader(ExtendedActorSystem system)
{
    /// <summary>How much of a text from elsewhere to log.</summary>
    private const int MaxLogged = 200;

    /// <summary>Each type is a line in the log and a series of a metric. Further ones count together.</summary>
    private const int MaxTypes = 64;

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(TopicReader));
    private readonly ConcurrentDictionary<string, long> _unreadable = new();

    /// <summary>The numbers of objects that no serializer of this node could read.</summary>
    public IReadOnlyList<KeyValuePair<string, long>> UnreadableByType => _unreadable.ToArray();

    /// <summary>Reads an object. One that this node cannot read costs its subscribers that object, and nobody anything else.</summary>
    public (object Content, IActorRef? Sender)? Read(TopicMessage message)
    {
        try
        {
            var content = system.Serialization.Deserialize(ArrayOf(message.Content), message.SerializerId, message.Manifest);
            if (content is IPossiblyHarmful or ISystemMessage)
                throw new SerializationException($"{content.GetType()} is for Akka.NET itself.");

            return content is null ? null : (content, message.Sender.Length > 0 ? system.Serialization.DeserializeActorRef(message.Sender) : ActorRefs.NoSender);
        }
        catch (Exception unreadable)
        {
            Report(message, unreadable);
            return null;
        }
    }

    /// <summary>The content has an array of its own, unless it comes from somewhere else than the network.</summary>
    private static byte[] ArrayOf(ReadOnlyMemory<byte> content) =>
        MemoryMarshal.TryGetArray(content, out var array) && array is { Offset: 0, Array: { } whole } && whole.Length == array.Count ? whole : content.ToArray();

    private static string Shorten(string text) => text.Length <= MaxLogged ? text : $"{text[..MaxLogged]}…";

    /// <summary>JSON and Hyperion have no manifest. They begin with the type's name and its assembly.</summary>
    private static string TypeOf(TopicMessage message)
    {
        var text = message.Manifest.Length > 0 ? message.Manifest : Encoding.UTF8.GetString(message.Content.Span[..Math.Min(message.Content.Length, 2 * MaxLogged)]);
        return TypeName().Match(text) is { Success: true } found ? Shorten(found.Groups[1].Value)
            : message.Manifest.Length > 0 ? $"{Shorten(message.Manifest)} of serializer {message.SerializerId}"
            : $"unknown, of serializer {message.SerializerId}";
    }

    [GeneratedRegex(@"([\p{L}_][\w.+`]*)(?:\[\[|, ?[\w.]+)")]
    private static partial Regex TypeName();

    private void Report(TopicMessage message, Exception cause)
    {
        var type = TypeOf(message) is var name && (_unreadable.ContainsKey(name) || _unreadable.Count < MaxTypes) ? name : "others";
        var count = _unreadable.AddOrUpdate(type, 1, static (_, before) => before + 1);
        HyperTokenExtension.For(system).Limits.WarnOf(
            $"unreadable {type}",
            $"Objects of type {type} cannot be read ({count} so far), and the subscribers of topic '{Shorten(message.Topic)}' here do not get them: {Shorten(cause.Message)}");
        _log.Debug("An object of topic {Topic} cannot be read: {Cause}", Shorten(message.Topic), cause);
    }
}
