using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Serialization;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Overlay.Topics;
using HyperToken.Topics;
using Newtonsoft.Json;

namespace HyperToken.Clustering.Tests.Serializers;

public enum Format
{
    Json,
    Hyperion,
}

/// <summary>Writes and reads messages as topics do, without a network.</summary>
internal sealed class TopicCodec : IDisposable
{
    private readonly ExtendedActorSystem _system;
    private readonly RecordedLog _log;
    private readonly TopicWriter _writer;
    private readonly TopicReader _reader;

    public TopicCodec(Format format, Action<JsonSerializerSettings>? configure = null)
    {
        _system = (ExtendedActorSystem)ActorSystem.Create("shop", ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig($"{RecordedLog.Config}\n{ConfigOf(format)}"),
            NewtonSoftJsonSerializerSetup.Create(settings => configure?.Invoke(settings))));
        (_log, _writer, _reader) = (RecordedLog.Start(_system), new(_system), new(_system));
    }

    public IEnumerable<string> Warnings => _log.Warnings;

    public static string ConfigOf(Format format) => format == Format.Hyperion ? HyperionSystem.Naming(typeof(ISample)) : "";

    public TopicMessage Write(object message) => TopicMessage.TryRead(_writer.Write("topic", message, sender: null, isSelective: false))!;

    public object? Read(TopicMessage message) => _reader.ContentOf(message);

    /// <summary>Released nodes read JSON with Akka.NET's own serializer.</summary>
    public object ReadWithAkka(TopicMessage message) =>
        _system.Serialization.Deserialize(message.Content.ToArray(), message.SerializerId, message.Manifest);

    public T Copy<T>(T message)
        where T : notnull => (T)Read(Write(message))!;

    public void Dispose() => _system.Dispose();
}
