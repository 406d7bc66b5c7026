using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Serialization;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Components;
using HyperToken.Overlay.Topics;
using HyperToken.Serialization;
using Newtonsoft.Json;

namespace HyperToken.Clustering.Tests.Serializers;

public enum Format
{
    Json,
    Hyperion,
    FastJson,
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
        (_log, _writer, _reader) = (RecordedLog.Start(_system), new(_system) { UsesFastJson = format == Format.FastJson }, new(_system));
    }

    public IEnumerable<string> Warnings => _log.Warnings;

    public ExactJson Json => ExactJson.For((NewtonSoftJsonSerializer)_system.Serialization.FindSerializerForType(typeof(object)), _system);

    public static string ConfigOf(Format format) => format switch
    {
        Format.Hyperion => HyperionSystem.Naming(typeof(ISample)),
        Format.FastJson => "hypertoken.topics.fast-json = on",
        _ => "",
    };

    public static bool IsFast(TopicMessage message) => message.Content.Span.EndsWith(FastJson.Mark);

    public TopicMessage Write(object message) => TopicMessage.TryRead(_writer.Write("topic", message, sender: null, isSelective: false))!;

    public object? Read(TopicMessage message) => _reader.ContentOf(message);

    /// <summary>Released nodes read JSON with Akka.NET's own serializer.</summary>
    public object ReadWithAkka(TopicMessage message) =>
        _system.Serialization.Deserialize(message.Content.ToArray(), message.SerializerId, message.Manifest);

    /// <summary>Reads as the releases do that have durable topics but no <see cref="FastJson"/>.</summary>
    public object? ReadWithJsonNet(TopicMessage message) => Json.Read(JsonTypeNames.ToClrNames(message.Content.ToArray()));

    public object? ReadFast(TopicMessage message) => Json.Fast.TryRead(message.Content.Span);

    public T Copy<T>(T message)
        where T : notnull => (T)Read(Write(message))!;

    public void Dispose() => _system.Dispose();
}
