using System.Buffers.Binary;
using System.Diagnostics;
using HyperToken.Messaging.Log;
using HyperToken.Metrics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;
using HyperToken.Serialization;

namespace HyperToken.Components;

/// <summary>
/// Traces broadcasts, with one span at the publisher and one at each receiver. The message id serves as the trace id, so the spans form one
/// trace without any propagated context. A sampler that decides by trace id picks the same messages on every peer.
/// </summary>
/// <remarks>
/// A topic message carries its publisher's trace context instead, so that it joins the trace of the request that published it.
/// </remarks>
internal static class MessageTraces
{
    /// <summary>Names the peer in spans and in metrics.</summary>
    public const string PeerTag = "hypertoken.peer.id";

    /// <summary>Begins the names of SignalR's backplane, which continue with <c>HUB/all</c> or <c>HUB/KIND/ID</c>.</summary>
    public const string HubPrefix = "hypertoken.signalr/";

    private static readonly ActivitySource Source = new(PeerMetrics.MeterName);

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

    /// <summary>Runs a publish call in a span that ends with the call's task. What the call throws at once, this throws at once.</summary>
    public static TTask TracePublish<TState, TTask>(string topic, in PeerId peer, TState state, Func<TState, TTask> publish)
        where TTask : Task
    {
        if (!IsEnabled)
            return publish(state);

        var caller = Activity.Current;
        if (Describe(Source.StartActivity("publish", ActivityKind.Producer), topic, peer) is not { } span)
            return publish(state);

        try
        {
            var publishing = publish(state);
            _ = EndPublishAsync(span, publishing);
            return publishing;
        }
        catch (Exception failure)
        {
            End(span, failure.GetType().FullName, failure.Message);
            throw;
        }
        finally
        {
            // A span that has ended cannot become current again.
            Activity.Current = caller is { IsStopped: true } ? null : caller;
        }
    }

    /// <summary>Begins the span in which this node hands an object to its subscribers. Returns null if no listener samples it.</summary>
    public static Activity? StartReceive(TopicMessage message, in PeerId peer) =>
        IsEnabled && ObjectMetadata.Read(message.Metadata) is var metadata
        && ObjectMetadata.TraceContextOf(message.TraceParent, metadata) is var parent && parent != default
            ? Describe(Source.StartActivity("receive", ActivityKind.Consumer, parent), message.Topic, peer).WithBaggage(metadata)
            : null;

    /// <summary>Begins the span in which the application handles a message. Returns null if no listener samples it.</summary>
    public static Activity? StartProcess(Confirmable message, SubscriptionKey subscription, in PeerId peer)
    {
        // A peer's broadcast has an empty topic.
        if (!IsEnabled || message.Topic.Length == 0)
            return null;

        var span = Describe(Source.StartActivity("process", ActivityKind.Consumer, message.TraceContext), message.Topic, peer)
            .WithBaggage(message.Metadata);
        var name = subscription is { Name.Length: > 0, IsTransient: false } ? subscription.Name : null;
        return span?.SetTag("messaging.message.id", message.Id).SetTag("hypertoken.attempt", message.Attempt)
            .SetTag(subscription.IsGroup ? "messaging.consumer.group.name" : "messaging.destination.subscription.name", name);
    }

    /// <summary>Ends a span from <see cref="StartProcess"/>, and records the error if the attempt failed.</summary>
    public static void EndProcess(Activity? span, Confirmable? message, Exception? failure)
    {
        if (span is null)
            return;

        var error = message switch
        {
            _ when failure is not null => failure.GetType().FullName,
            { ParkReason: not null } => "parked",
            { RetryDelay: not null } => "retry",
            { HasEndedUnconfirmed: true } => "unconfirmed",
            _ => null,
        };
        End(span, error, failure?.Message ?? message?.ParkReason);
    }

    private static async Task EndPublishAsync(Activity span, Task publishing)
    {
        try
        {
            await publishing.ConfigureAwait(false);
            span.Dispose();
        }
        catch (Exception failure)
        {
            End(span, failure.GetType().FullName, failure.Message);
        }
    }

    private static void End(Activity span, string? error, string? description)
    {
        if (error is not null)
            span.SetTag("error.type", error).SetStatus(ActivityStatusCode.Error, description);

        span.Dispose();
    }

    private static Activity? Describe(Activity? span, string topic, in PeerId peer)
    {
        if (span is null)
            return null;

        // Tracing systems group by span name, so it must not differ for each user or connection.
        var template = topic.StartsWith(HubPrefix, StringComparison.Ordinal) && topic.Split('/', 4) is [_, var hub, var kind, _]
            ? $"{HubPrefix}{hub}/{kind}/{{id}}"
            : null;
        span.DisplayName = $"{span.OperationName} {template ?? topic}";
        return DescribeOperation(span).SetTag("messaging.destination.name", topic).SetTag("messaging.destination.template", template)
            .SetTag("messaging.message.type", TopicMessage.MessageType).SetTag(PeerTag, peer.ShortId);
    }

    /// <summary>Aspire's dashboard labels a span by <c>messaging.operation</c>, which the conventions have since split in two.</summary>
    private static Activity DescribeOperation(Activity span) => span
        .SetTag("messaging.system", "hypertoken")
        .SetTag("messaging.operation", span.OperationName)
        .SetTag("messaging.operation.name", span.OperationName)
        .SetTag("messaging.operation.type", span.Kind == ActivityKind.Producer ? "send" : span.OperationName);

    private static void RecordSpan(string name, ActivityKind kind, in MessageId id, string type, string peer, int hops)
    {
        // Topic messages get their spans from TracePublish and StartReceive.
        if (type == TopicMessage.MessageType)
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
