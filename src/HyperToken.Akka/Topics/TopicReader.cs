using System.Runtime.InteropServices;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using HyperToken.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>Makes objects of the messages of topics. Any thread may call it.</summary>
internal sealed class TopicReader(ExtendedActorSystem system)
{
    /// <summary>How much of a text from elsewhere to log.</summary>
    private const int MaxLogged = 200;

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(TopicReader));
    private long _unreadable;

    /// <summary>The number of objects that no serializer of this node could read.</summary>
    public long Unreadable => Interlocked.Read(ref _unreadable);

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
            Interlocked.Increment(ref _unreadable);
            HyperTokenExtension.For(system).Limits.WarnOf(
                nameof(Read), $"An object of topic '{Shorten(message.Topic)}' cannot be read, and its subscribers here do not get it: {Shorten(unreadable.Message)}");
            _log.Debug("An object of topic {Topic} cannot be read: {Cause}", Shorten(message.Topic), unreadable);
            return null;
        }
    }

    /// <summary>The content has an array of its own, unless it comes from somewhere else than the network.</summary>
    private static byte[] ArrayOf(ReadOnlyMemory<byte> content) =>
        MemoryMarshal.TryGetArray(content, out var array) && array is { Offset: 0, Array: { } whole } && whole.Length == array.Count ? whole : content.ToArray();

    private static string Shorten(string text) => text.Length <= MaxLogged ? text : $"{text[..MaxLogged]}…";
}

/// <summary>Chooses the objects of one topic for a named subscription.</summary>
internal sealed class TopicFilter(string topic, TopicReader reader) : IMessageFilter
{
    private readonly byte[] _name = Encoding.UTF8.GetBytes(topic);

    public string Topic => topic;

    public bool Wants(EnvelopeBody message) => TopicMessage.IsOf(_name, message);

    public (object Content, IActorRef? Sender)? Read(EnvelopeBody message) => TopicMessage.TryRead(message) is { } written ? reader.Read(written) : null;
}
