using System.Diagnostics;
using Akka.Actor;
using Akka.Serialization;
using HyperToken.Metrics;
using HyperToken.Overlay.Payloads;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;
using Serialization = Akka.Serialization.Serialization;

namespace HyperToken.Topics;

/// <summary>Serializes objects into topic messages. Any thread may call it.</summary>
internal sealed class TopicWriter(ExtendedActorSystem system)
{
    private readonly PeerClock _clock = HyperTokenExtension.For(system).Clock;
    private readonly SerializerSelector _selector = new(system);
    private ulong _lastId = (ulong)Random.Shared.NextInt64();

    /// <summary>Returns a message's id and time of publication, or new ones if its publisher runs a release that sends none.</summary>
    public ObjectStamp StampOf(TopicMessage message) => message.Stamp.Id == 0 ? NextStamp() : message.Stamp;

    /// <summary>Returns the payload. It includes the current span's context if tracing is on.</summary>
    public byte[] Write(string topic, object message, IActorRef? sender, bool isSelective, in PublishOptions options = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(message);
        var span = MessageTraces.IsEnabled && Activity.Current is { IdFormat: ActivityIdFormat.W3C } current ? current : null;
        var arguments = (system, _selector, topic, message, sender, isSelective, NextStamp(), span, ObjectMetadata.Write(options, span));

        // Actor references get the address at which other nodes reach this one.
        return Serialization.WithTransport(system, arguments, static state =>
        {
            var (system, selector, topic, message, sender, isSelective, stamp, span, metadata) = state;
            var serializer = selector.For(message);
            var content = serializer.GetType() == typeof(NewtonSoftJsonSerializer)
                ? JsonTypeNames.ToStableNames(ExactJson.For((NewtonSoftJsonSerializer)serializer, system).Write(message))
                : serializer.ToBinary(message);
            var path = sender is null || sender.IsNobody() ? "" : Serialization.SerializedActorPath(sender);
            return new TopicMessage(topic, serializer.Identifier, Serialization.ManifestFor(serializer, message), content, path)
            {
                IsSelective = isSelective,
                Stamp = stamp,
                TraceParent = span?.Id ?? "",
                Metadata = metadata,
            }.ToPayload();
        });
    }

    private ObjectStamp NextStamp() =>
        new(Interlocked.Increment(ref _lastId), Overlay.Instant.Zero + (_clock.WallClock.GetUtcNow() - DateTimeOffset.UnixEpoch));
}
