using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using Akka.Util;
using HyperToken.Messaging.Payloads;
using HyperToken.Runtime;
using HyperToken.Serialization;

namespace HyperToken.TopicHosts;

/// <summary>Deserializes topic messages. Any thread may call it.</summary>
internal sealed class TopicReader(ExtendedActorSystem system)
{
    /// <summary>The maximum length of remote text in a log line.</summary>
    private const int MaxLogged = 200;

    /// <summary>
    /// The maximum number of unreadable types that get their own log line and metric series. Further types share one counter.
    /// </summary>
    private const int MaxTypes = 64;

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(TopicReader));
    private readonly ConcurrentDictionary<string, long> _unreadable = new();
    private readonly Lazy<TopicWriter> _responseWriter = new(() => new TopicWriter(system));
    private readonly string _localRoot = $"akka://{system.Name}/";
    private readonly int _akkaJsonId = StoredJson.IdIn(system);
    private readonly Lazy<StoredJson?> _storedJson = new(() => StoredJson.Create(system));

    /// <summary>The numbers of objects that no serializer of this node could read.</summary>
    public IReadOnlyList<KeyValuePair<string, long>> UnreadableByType => _unreadable.ToArray();

    /// <summary>Whether subscribers get each <see cref="TopicMessage"/> in place of its object. Set it before any subscribes.</summary>
    public bool KeepsObjectsSerialized { get; set; }

    private TopicJson Json => field ??= TopicJson.For(system);

    /// <summary>Deserializes an object. On failure it logs and counts the object, and returns null.</summary>
    /// <inheritdoc cref="ContentOf" path="/param"/>
    public (object Content, IActorRef? Sender)? Read(TopicMessage message, params ReadOnlySpan<MessageTypes> takers)
    {
        if (KeepsObjectsSerialized)
            return (message, null);

        try
        {
            return ContentOf(message, takers) is { } content ? (content, SenderOf(message)) : null;
        }
        catch (Exception unreadable)
        {
            Report(message, unreadable);
            return null;
        }
    }

    /// <summary>Reads an object, and throws whatever its serializer throws.</summary>
    /// <param name="message">The serialized object.</param>
    /// <param name="takers">The types that its subscribers take. JSON of another type yields an <see cref="UntakenObject"/>.</param>
    public object? ContentOf(TopicMessage message, params ReadOnlySpan<MessageTypes> takers)
    {
        var stored = message.SerializerId == _akkaJsonId ? _storedJson.Value : null;
        var content = stored is not null || message.SerializerId == TopicJson.SerializerId
            ? ReadJson(message, stored, takers)
            : system.Serialization.Deserialize(ArrayOf(message.Content), message.SerializerId, message.Manifest);
        return content is IPossiblyHarmful or ISystemMessage
            ? throw new SerializationException($"{content.GetType()} is for Akka.NET itself.")
            : content;
    }

    /// <exception cref="SerializationException">A subscriber takes any type, but none may create this one.</exception>
    private static bool IsTaken(Type type, ReadOnlySpan<MessageTypes> takers)
    {
        var isIncluded = false;
        foreach (var taker in takers)
        {
            if (taker.MayCreate(type))
                return true;

            isIncluded |= taker.Includes(type);
        }

        // The type that a surrogate stands for is known only once it has been read.
        if (!isIncluded && !type.IsAssignableTo(typeof(ISurrogate)))
            return false;

        return MessageTypes.All.MayCreate(type)
            ? true
            : throw new SerializationException($"Only a handler of exactly this type gets a {type}, because it is no plain data.");
    }

    /// <summary>Avoids a copy if the content fills its array, as content from the network does.</summary>
    private static byte[] ArrayOf(ReadOnlyMemory<byte> content) =>
        MemoryMarshal.TryGetArray(content, out var array) && array is { Offset: 0, Array: { } whole } && whole.Length == array.Count
            ? whole
            : content.ToArray();

    private static string Shorten(string text) => text.Length <= MaxLogged ? text : $"{text[..MaxLogged]}…";

    /// <summary>
    /// Resolves the sender that subscribers see. A requester gets responses through its <see cref="ResponseInbox"/>, and any other sender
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

    private object? ReadJson(TopicMessage message, StoredJson? stored, ReadOnlySpan<MessageTypes> takers)
    {
        // Warn of this process's malformed stable type names here too, because it may never publish.
        if (StableNameSearch.Names.Problem is { } problem)
            PeerRuntime.For(system).LimitLog.WarnOf(nameof(StableNames), problem);

        var json = message.Content.Span;
        var type = stored is null ? TypeNames.Resolve(message.Manifest) : stored.TypeOf(json);
        if (type is not null && !IsTaken(type, takers))
            return new UntakenObject(type);

        return stored is null ? Json.Read(json, type!) : stored.Read(json, type);
    }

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
