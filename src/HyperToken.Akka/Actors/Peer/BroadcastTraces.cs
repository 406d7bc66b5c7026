using System.Buffers.Binary;
using System.Diagnostics;
using HyperToken.Metrics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Actors;

/// <summary>
/// Traces broadcasts, with one span at the publisher and one at each receiver. The message id serves as the trace id, so the spans form one
/// trace without any propagated context. A sampler that decides by trace id picks the same messages on every peer.
/// </summary>
internal static class BroadcastTraces
{
    /// <summary>Names the peer in spans and in metrics.</summary>
    public const string PeerTag = "hypertoken.peer.id";

    public static readonly ActivitySource Source = new(PeerMetrics.MeterName);

    /// <summary>Whether any listener is attached. If not, callers need not even compute the message's id.</summary>
    public static bool IsEnabled => Source.HasListeners();

    public static void RecordPublish(in MessageId id, string type, string peer) =>
        RecordSpan("publish", ActivityKind.Producer, id, type, peer, hops: 0);

    /// <summary>Records the span for a received broadcast. Direct messages get none.</summary>
    public static void RecordReceive(EnvelopeBody body, int hops, string peer)
    {
        if (body.Target is null)
            RecordSpan("receive", ActivityKind.Consumer, body.Id, body.Type, peer, hops);
    }

    /// <summary>Aspire's dashboard labels a span by <c>messaging.operation</c>, which the conventions have since split in two.</summary>
    public static Activity DescribeOperation(Activity span) => span
        .SetTag("messaging.system", "hypertoken")
        .SetTag("messaging.operation", span.OperationName)
        .SetTag("messaging.operation.name", span.OperationName)
        .SetTag("messaging.operation.type", span.Kind == ActivityKind.Producer ? "send" : span.OperationName);

    private static void RecordSpan(string name, ActivityKind kind, in MessageId id, string type, string peer, int hops)
    {
        // A message that carries its publisher's trace context gets its spans from its own protocol.
        if (type == InternalMessageTypes.Topic)
            return;

        Span<byte> trace = stackalloc byte[MessageId.Size];
        id.Write(trace);

        // No peer knows the id of another peer's span. All spans of a trace have the same parent, which is the message itself. The lowest
        // bit is set because a span id must not be zero.
        Span<byte> parent = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(parent, id.Low | 1);
        var message = new ActivityContext(
            ActivityTraceId.CreateFromBytes(trace), ActivitySpanId.CreateFromBytes(parent), ActivityTraceFlags.Recorded, isRemote: true);
        using var span = Source.StartActivity(name, kind, message);
        if (span is null)
            return;

        DescribeOperation(span)
            .SetTag("messaging.message.id", id.ToString())
            .SetTag("messaging.message.type", type)
            .SetTag(PeerTag, peer)
            .SetTag("hypertoken.hops", hops);
    }
}
