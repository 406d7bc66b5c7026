using System.Diagnostics;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Identity;
using HyperToken.Serialization;
using static HyperToken.Actors.BroadcastTraces;

namespace HyperToken.TopicHosts;

/// <summary>
/// Traces the messages of topics. Each carries its publisher's trace context, so that it joins the trace of the request that published it.
/// </summary>
internal static class MessageTraces
{
    /// <summary>Begins the names of SignalR's backplane, which continue with <c>HUB/all</c> or <c>HUB/KIND/ID</c>.</summary>
    public const string HubPrefix = "hypertoken.signalr/";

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
}
