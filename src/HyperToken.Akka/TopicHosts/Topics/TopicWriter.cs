using System.Diagnostics;
using System.Text;
using Akka.Actor;
using Akka.Serialization;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Messaging.Payloads;
using HyperToken.Runtime;
using HyperToken.Serialization;
using HyperToken.Topics;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace HyperToken.TopicHosts;

/// <summary>Serializes objects into topic messages. Any thread may call it.</summary>
internal sealed class TopicWriter(ExtendedActorSystem system)
{
    private readonly PeerClock _clock = PeerRuntime.For(system).Clock;
    private readonly SerializerSelector _selector = new(system);
    private readonly int _akkaJsonId = StoredJson.IdIn(system);
    private ulong _lastId = (ulong)Random.Shared.NextInt64();

    /// <summary>Starts with the first object, because many peers publish none.</summary>
    private TopicJson Json => field ??= TopicJson.For(system);

    public ObjectStamp NextStamp() =>
        new(Interlocked.Increment(ref _lastId), Overlay.Instant.Zero + (_clock.WallClock.GetUtcNow() - DateTimeOffset.UnixEpoch));

    /// <summary>Returns the payload. It includes the current span's context if tracing is on.</summary>
    public byte[] Write(
        string topic, object message, IActorRef? sender, bool isSelective, in PublishOptions options = default, bool isDurable = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(message);
        var span = BroadcastTraces.IsEnabled && Activity.Current is { IdFormat: ActivityIdFormat.W3C } current ? current : null;
        var stamp = NextStamp();
        var metadata = ObjectMetadata.Write(options, span);
        var serializer = _selector.For(message);
        using var output = serializer is null ? JsonOutput.Rent() : null;
        var (id, manifest, content) = serializer is null ? WriteJson(message, output!) : Write(message, serializer);
        var namesType = id == TopicJson.SerializerId || (isDurable && ObjectTypeName.InJson(content.Span) is not null);
        var senderPath = sender is null || sender.IsNobody() ? "" : AkkaConverters.PathOf(sender, system);
        return new TopicMessage(topic, id, manifest, content, senderPath)
        {
            TypeName = isDurable && !namesType ? $"{message.GetType()}" : "",
            IsSelective = isSelective,
            Stamp = stamp,
            TraceParent = span?.Id ?? "",
            Metadata = metadata,
        }.ToPayload();
    }

    /// <summary>A string is the same in the stored form of JSON, and under that label it needs no <see cref="TopicJson"/>.</summary>
    private Serialized WriteJson(object message, JsonOutput output)
    {
        var manifest = Json.Write(message, output);
        return message is string && Json.IsExact(typeof(string))
            ? new(_akkaJsonId, "", (byte[])[.. output.Content.Span, StoredJson.Mark])
            : new(TopicJson.SerializerId, manifest, output.Content);
    }

    private Serialized Write(object message, Serializer serializer)
    {
        if (serializer.GetType() == typeof(ByteArraySerializer))
            return new(serializer.Identifier, "", serializer.ToBinary(message));

        // Actor references get the address at which other nodes reach this one.
        var content = AkkaSerialization.WithTransport(system, (message, serializer), static call => call.serializer.ToBinary(call.message));
        if (serializer.Identifier == _akkaJsonId)
            content = Encoding.UTF8.GetBytes(StoredTypeNames.ToStableNames(Encoding.UTF8.GetString(content)));

        return new(serializer.Identifier, AkkaSerialization.ManifestFor(serializer, message), content);
    }

    private readonly record struct Serialized(int SerializerId, string Manifest, ReadOnlyMemory<byte> Content);
}
