using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;

namespace HyperToken.Topics;

/// <summary>A snapshot of a named subscription or a group.</summary>
public sealed record SubscriptionStatus
{
    /// <summary>Identifies the subscription.</summary>
    public required SubscriptionId Id { get; init; }

    /// <summary>Whether it has a subscriber, or a member. It may be false for one on a node that does not respond.</summary>
    public bool HasSubscriber { get; init; }

    /// <summary>The node that runs it, or null if none does or if the node is unreachable.</summary>
    public string? RunsOn { get; init; }

    /// <summary>
    /// The backlog: the number of broadcasts still to be confirmed or skipped. Broadcasts of other topics count until the subscription has
    /// read past them.
    /// </summary>
    public long Behind { get; init; }

    /// <summary>The age of the oldest broadcast in the backlog.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The number of messages that have failed and will be redelivered.</summary>
    public int Failing { get; init; }

    /// <summary>The number of parked messages.</summary>
    public int Parked { get; init; }

    /// <summary>Whether failed or parked messages block later messages.</summary>
    public bool IsStalled { get; init; }

    /// <summary>
    /// Whether its subscriber has kept a message, without confirming or failing it, for twice the log's confirmation time-out, or twice the
    /// subscription's own time-out if that is longer.
    /// </summary>
    public bool IsStuck { get; init; }

    /// <inheritdoc cref="SurveyedSubscription.Doubt"/>
    internal string? Doubt { get; init; }

    internal static SubscriptionStatus Of(SurveyedSubscription found)
    {
        var info = found.Info;
        var name = found.Info.Name;
        var topic = TopicOrPattern.ToDisplayName(found.Info.Name.Topic);
        var id = name.IsGroup ? SubscriptionId.Group(topic, name.Name) : SubscriptionId.Named(topic, name.Name) with { Node = name.Node };
        return new SubscriptionStatus
        {
            // Only a pattern's display name differs from its stored name.
            Id = id with { IsPattern = topic != name.Topic },
            HasSubscriber = info.SeemsToRun || info.State != (uint)SubscriptionState.NoSubscriber,
            RunsOn = info.RunsHere ? found.SourceName : null,
            Behind = info.Behind,
            Delay = TimeSpan.FromMilliseconds(info.DelayMillis),
            Failing = info.Failing,
            Parked = info.Parked,
            IsStalled = info.IsStalled,
            IsStuck = info.IsStuck,
            Doubt = found.Doubt,
        };
    }
}
