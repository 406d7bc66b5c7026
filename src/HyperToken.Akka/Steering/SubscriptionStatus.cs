using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>A named subscription or a group as it was at one moment.</summary>
public sealed record SubscriptionStatus
{
    /// <summary>Its name.</summary>
    public required SubscriptionId Id { get; init; }

    /// <summary>Whether it has a subscriber, or a member.</summary>
    public bool HasSubscriber { get; init; }

    /// <summary>The node that runs it, or null if none does or if that is out of reach.</summary>
    public string? RunsOn { get; init; }

    /// <summary>The broadcasts that it has yet to confirm or pass over. Those of other topics count until it has passed them.</summary>
    public long Behind { get; init; }

    /// <summary>The age of the oldest of them.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The number of messages that have failed and will come again.</summary>
    public int Failing { get; init; }

    /// <summary>The number of parked messages.</summary>
    public int Parked { get; init; }

    /// <summary>Whether failed or parked messages hold up the others.</summary>
    public bool IsStalled { get; init; }

    /// <summary>Whether its subscriber has kept a message for two time-outs, without confirming or failing it.</summary>
    public bool IsStuck { get; init; }

    internal static SubscriptionStatus Of(SurveyedSubscription found)
    {
        var (info, name, topic) = (found.Info, found.Info.Name, LoggedTopic.Show(found.Info.Name.Topic));
        var id = name.IsGroup ? SubscriptionId.Group(topic, name.Name) : SubscriptionId.Named(topic, name.Name) with { Node = name.Node };
        return new SubscriptionStatus
        {
            Id = id with { IsPattern = topic != name.Topic },
            HasSubscriber = info.SeemsToRun || info.State != (uint)SubscriptionState.NoSubscriber,
            RunsOn = info.RunsHere ? found.SourceName : null,
            Behind = info.Behind,
            Delay = TimeSpan.FromMilliseconds(info.DelayMillis),
            Failing = info.Failing,
            Parked = info.Parked,
            IsStalled = info.IsStalled,
            IsStuck = info.IsStuck,
        };
    }
}
