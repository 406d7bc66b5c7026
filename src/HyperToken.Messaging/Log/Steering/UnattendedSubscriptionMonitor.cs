using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Finds the subscriptions and groups that have a backlog and run nowhere. Many nodes keep their cursors, so only one reports them: in a
/// cluster, the first by <see cref="LogPartners.DirectoryRankOf"/>. That node receives every cursor that no running subscription saves.
/// </summary>
internal sealed class UnattendedSubscriptionMonitor(
    LogContext context, SubscriptionSurvey survey, LocalSubscriptions local, LogPartners partners)
{
    /// <summary>The newest backlogs come first, so that subscriptions abandoned long ago cannot hide a new outage.</summary>
    private const int MaxReported = 64;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private Instant _nextCheckAt;

    public IReadOnlyList<SubscriptionReport> Reports { get; private set; } = [];

    private bool IsReportingNode
    {
        get
        {
            var others = partners.All.Intersect(survey.Peers).Where(peer => !peer.IsSilent);
            return !context.IsClusterMember
                ? others.All(peer => peer.Contact.Id.Prefix > context.Self.Id.Prefix)
                : others.All(peer =>
                    LogPartners.DirectoryRankOf(peer.ClusterAddress!).Prefix > LogPartners.DirectoryRankOf(context.ClusterAddress).Prefix);
        }
    }

    public static bool IsUnattended(SubscriptionInfo info) =>
        info is { RunsHere: false, SeemsToRun: false, IsDeleted: false } and ({ Behind: > 0 } or { Failing: > 0 } or { Parked: > 0 });

    public void Advance()
    {
        if (context.Now < _nextCheckAt || !partners.HaveListedStreams)
            return;

        _nextCheckAt = context.Now + Interval;
        if ((IsReportingNode || !context.IsClusterMember) && local.HasUnattendedCursor)
            survey.Begin(OnSurveyed);
        else
            Reports = [];
    }

    /// <summary>
    /// Builds <see cref="Reports"/> from the subscriptions that the nodes have listed. Only the reporting node includes groups. Outside a
    /// cluster, each node reports its own named subscriptions, because no other node knows them.
    /// </summary>
    private void OnSurveyed(SurveyResult result) => Reports =
    [
        .. result.Subscriptions.Where(each => IsUnattended(each.Info) && (IsReportingNode || !each.Info.Name.IsGroup))
            .OrderBy(each => each.Info.DelayMillis).Take(MaxReported).Select(Describe),
    ];

    private SubscriptionReport Describe(SurveyedSubscription found)
    {
        var info = found.Info;
        var key = info.Name.ToKey();
        var name = key.IsGroup || info.Name.Node == context.Settings.NodeName ? key.DisplayName : $"{key.Name} (of {info.Name.Node})";
        return new SubscriptionReport(
            key.DisplayTopic, name, SubscriptionState.NoSubscriber, info.Behind, TimeSpan.FromMilliseconds(info.DelayMillis),
            Unconfirmed: 0, Gaps: 0)
        {
            Failing = info.Failing,
            Parked = info.Parked,
            Doubt = found.Doubt,
        };
    }
}
