using System.Diagnostics;
using Akka.Actor;
using Akka.Serialization;
using HyperToken.Common;
using HyperToken.Overlay.Topics;
using HyperToken.Runtime;
using HyperToken.Serialization;
using HyperToken.Topics;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace HyperToken.Components;

/// <summary>Serializes objects into topic messages. Any thread may call it.</summary>
internal sealed class TopicWriter(ExtendedActorSystem system)
{
    private readonly PeerClock _clock = PeerRuntime.For(system).Clock;
    private readonly SerializerSelector _selector = new(system);
    private ulong _lastId = (ulong)Random.Shared.NextInt64();
    private ExactJson? _json;

    /// <summary>Whether <see cref="FastJson"/> also serves the topics that are not durable.</summary>
    public bool UsesFastJson { get; init; }

    public ObjectStamp NextStamp() =>
        new(Interlocked.Increment(ref _lastId), Overlay.Instant.Zero + (_clock.WallClock.GetUtcNow() - DateTimeOffset.UnixEpoch));

    /// <summary>Returns the payload. It includes the current span's context if tracing is on.</summary>
    public byte[] Write(
        string topic, object message, IActorRef? sender, bool isSelective, in PublishOptions options = default, bool isDurable = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(message);
        var span = MessageTraces.IsEnabled && Activity.Current is { IdFormat: ActivityIdFormat.W3C } current ? current : null;
        var stamp = NextStamp();
        var metadata = ObjectMetadata.Write(options, span);
        var serializer = _selector.For(message);
        var json = ExactJson.For(serializer, system, ref _json);
        using var output = json is not null && (isDurable || UsesFastJson) ? JsonOutput.Rent() : null;
        var isFast = output is not null && json!.Fast.TryWrite(message, output);

        // Json.NET still sees the first message that holds a type, to warn of code that changes or refuses its values.
        var (manifest, content) = isFast && !output!.HasNewType ? ("", []) : Serialize(message, serializer, json);
        ReadOnlyMemory<byte> written = isFast ? output!.Content : content;
        return new TopicMessage(topic, serializer.Identifier, manifest, written, PathOf(sender))
        {
            TypeName = isDurable && ObjectTypeName.InJson(written.Span) is null ? $"{message.GetType()}" : "",
            IsSelective = isSelective,
            Stamp = stamp,
            TraceParent = span?.Id ?? "",
            Metadata = metadata,
        }.ToPayload();
    }

    private (string Manifest, byte[] Content) Serialize(object message, Serializer serializer, ExactJson? json)
    {
        if (serializer.GetType() == typeof(ByteArraySerializer))
            return ("", serializer.ToBinary(message));

        // Actor references get the address at which other nodes reach this one.
        return AkkaSerialization.WithTransport(system, (message, serializer, json), static state =>
        {
            var (message, serializer, json) = state;
            var content = json is null ? serializer.ToBinary(message) : JsonTypeNames.ToStableNames(json.Write(message));
            return (AkkaSerialization.ManifestFor(serializer, message), content);
        });
    }

    private string PathOf(IActorRef? sender) =>
        sender is null || sender.IsNobody() ? "" : AkkaSerialization.WithTransport(system, sender, AkkaSerialization.SerializedActorPath);
}
