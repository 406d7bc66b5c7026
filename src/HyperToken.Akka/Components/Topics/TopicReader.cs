using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using Akka.Serialization;
using HyperToken.Overlay.Topics;
using HyperToken.Runtime;
using HyperToken.Serialization;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace HyperToken.Components;

/// <summary>Deserializes topic messages. Any thread may call it.</summary>
internal sealed class TopicReader(ExtendedActorSystem system, bool repliesWithFastJson = false)
{
    /// <summary>The maximum length of remote text in a log line.</summary>
    private const int MaxLogged = 200;

    /// <summary>
    /// The maximum number of unreadable types that get their own log line and metric series. Further types share one counter.
    /// </summary>
    private const int MaxTypes = 64;

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(TopicReader));
    private readonly ConcurrentDictionary<string, long> _unreadable = new();
    private readonly Lazy<TopicWriter> _responseWriter = new(() => new TopicWriter(system) { UsesFastJson = repliesWithFastJson });
    private readonly string _localRoot = $"akka://{system.Name}/";
    private readonly int _jsonId = SerializerIdentifierHelper.GetSerializerIdentifierFromConfig(typeof(NewtonSoftJsonSerializer), system);
    private ExactJson? _json;

    /// <summary>The numbers of objects that no serializer of this node could read.</summary>
    public IReadOnlyList<KeyValuePair<string, long>> UnreadableByType => _unreadable.ToArray();

    /// <summary>Whether subscribers get each <see cref="TopicMessage"/> in place of its object. Set it before any subscribes.</summary>
    public bool KeepsObjectsSerialized { get; set; }

    /// <summary>Deserializes an object. On failure it logs and counts the object, and returns null.</summary>
    public (object Content, IActorRef? Sender)? Read(TopicMessage message)
    {
        if (KeepsObjectsSerialized)
            return (message, null);

        try
        {
            return ContentOf(message) is { } content ? (content, SenderOf(message)) : null;
        }
        catch (Exception unreadable)
        {
            Report(message, unreadable);
            return null;
        }
    }

    /// <summary>Reads an object, and throws whatever its serializer throws.</summary>
    public object? ContentOf(TopicMessage message)
    {
        // Warn of this process's malformed stable type names here too, because it may never publish.
        if (message.SerializerId == _jsonId && StableNameSearch.Names.Problem is { } problem)
            PeerRuntime.For(system).LimitLog.WarnOf(nameof(StableNames), problem);

        var content = JsonFor(message) is { } json
            ? json.Fast.TryRead(message.Content.Span)
                ?? AkkaSerialization.WithTransport(
                    system, (json, bytes: BytesOf(message)), static state => state.json.Read(state.bytes))
            : system.Serialization.Deserialize(BytesOf(message), message.SerializerId, message.Manifest);
        return content is IPossiblyHarmful or ISystemMessage
            ? throw new SerializationException($"{content.GetType()} is for Akka.NET itself.")
            : content;
    }

    /// <summary>Avoids a copy if the content fills its array, as content from the network does.</summary>
    private static byte[] ArrayOf(ReadOnlyMemory<byte> content) =>
        MemoryMarshal.TryGetArray(content, out var array) && array is { Offset: 0, Array: { } whole } && whole.Length == array.Count
            ? whole
            : content.ToArray();

    private static string Shorten(string text) => text.Length <= MaxLogged ? text : $"{text[..MaxLogged]}…";

    /// <summary>
    /// Resolves the sender that subscribers see. Requesters of earlier releases have no <see cref="ResponseInbox"/>, and receive responses
    /// as ordinary actor messages.
    /// </summary>
    private IActorRef? SenderOf(TopicMessage message)
    {
        // A path with neither a host nor our root is from another actor system that has no Akka.Remote. Its sender cannot be answered,
        // and resolving the path would log a warning for each object. The scheme does not tell: Akka.NET 1.6 uses it for remoting too.
        if (message.Sender.StartsWith("akka://", StringComparison.Ordinal)
            && !message.Sender.StartsWith(_localRoot, StringComparison.Ordinal)
            && !(ActorPath.TryParseAddress(message.Sender, out var address) && address.HasGlobalScope))
            return system.DeadLetters;

        var sender = message.Sender.Length > 0 ? system.Serialization.DeserializeActorRef(message.Sender) : ActorRefs.NoSender;
        return sender is IInternalActorRef { IsLocal: false } remote && ResponseInbox.IsRequesterPath(remote.Path)
            ? new RemoteRequester(system, _responseWriter.Value, remote, message.Topic)
            : sender;
    }

    /// <summary>Asks for the serializer by name, because an application may have bound <c>object</c> to another one.</summary>
    private ExactJson? JsonFor(TopicMessage message) => message.SerializerId == _jsonId
        ? _json ?? ExactJson.For(system.Serialization.FindSerializerForType(typeof(ExactJson), "json"), system, ref _json)
        : null;

    private byte[] BytesOf(TopicMessage message) =>
        message.SerializerId == _jsonId ? JsonTypeNames.ToClrNames(ArrayOf(message.Content)) : ArrayOf(message.Content);

    private void Report(TopicMessage message, Exception cause)
    {
        var name = ObjectTypes.NameOf(message);
        var type = _unreadable.ContainsKey(name) || _unreadable.Count < MaxTypes ? name : "others";
        var count = _unreadable.AddOrUpdate(type, 1, static (_, before) => before + 1);
        PeerRuntime.For(system).LimitLog.WarnOf(
            $"unreadable {type}",
            $"Objects of type {type} cannot be read ({count} so far), and the subscribers of topic '{Shorten(message.Topic)}' here do not "
            + $"get them: {Shorten(cause.Message)}");
        _log.Debug("An object of topic {Topic} cannot be read: {Cause}", Shorten(message.Topic), cause);
    }
}
