using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Actor.Setup;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Messaging.Payloads;
using HyperToken.TopicHosts;

namespace HyperToken.Clustering.Tests.Serializers;

public enum Format
{
    Json,
    Hyperion,
}

/// <summary>Writes and reads messages as topics do, without a network.</summary>
internal sealed class TopicCodec : IDisposable
{
    private readonly RecordedLog _log;
    private readonly TopicWriter _writer;
    private readonly TopicReader _reader;

    public TopicCodec(string config = "", params Setup[] setups)
    {
        var bootstrap = BootstrapSetup.Create().WithConfig($"{RecordedLog.Config}\n{config}");
        System = (ExtendedActorSystem)ActorSystem.Create("shop", ActorSystemSetup.Create([bootstrap, .. setups]));
        (_log, _writer, _reader) = (RecordedLog.Start(System), new(System), new(System));
    }

    public ExtendedActorSystem System { get; }

    public IEnumerable<string> Warnings => _log.Warnings;

    public static string ConfigOf(Format format) => format == Format.Hyperion ? HyperionSystem.Naming(typeof(ISample)) : "";

    public TopicMessage Write(object message) => TopicMessage.TryRead(_writer.Write("topic", message, sender: null, isSelective: false))!;

    public string TextOf(object message) => Encoding.UTF8.GetString(Write(message).Content.Span);

    /// <summary>Reads for an actor, or for a handler of one type.</summary>
    public object? Read(TopicMessage message, Type? handled = null) =>
        _reader.ContentOf(message, new MessageTypes(handled ?? typeof(object)));

    public T Copy<T>(T message)
        where T : notnull => (T)Read(Write(message))!;

    public void AssertArrives(object message) => State.AssertEqual(message, Copy(message));

    public string RefusalOf(object message) => Assert.Throws<SerializationException>(() => Write(message)).Message;

    /// <summary>Returns false if the publisher refuses the message.</summary>
    public bool AssertArrivesOrIsRefused(object message)
    {
        TopicMessage written;
        try
        {
            written = Write(message);
        }
        catch (SerializationException)
        {
            return false;
        }

        State.AssertEqual(message, Read(written, message.GetType()));
        return true;
    }

    public void Dispose() => System.Dispose();
}
