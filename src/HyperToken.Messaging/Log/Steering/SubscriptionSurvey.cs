using HyperToken.Messaging.Wire;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Runs surveys. A survey asks all members of the cluster, or outside a cluster all neighbours, which subscriptions they run and which
/// cursors they keep.
/// </summary>
internal sealed class SubscriptionSurvey(LogContext context, LocalSubscriptions local, LogPartners partners, LogRequests requests)
{
    /// <summary>A node's list is truncated after this many items.</summary>
    private const int MaxItems = 2 * KeptCursors.MaxCursors;

    /// <summary>The surveys that wait for links to the members.</summary>
    private readonly List<(Instant Deadline, Action<SurveyResult> OnDone)> _waiting = [];

    public IEnumerable<LogPeer> Peers => partners.KnownPeers.Where(
        peer => peer.IsLinked && (context.IsClusterMember ? partners.IsMember(peer) : context.IsPrivateNetwork));

    public void Begin(Action<SurveyResult> onDone)
    {
        foreach (var node in partners.UnlinkedMembers)
            context.Host.ConnectToMember(node);

        _waiting.Add((context.Now + LogRequests.Timeout, onDone));
    }

    public void Advance()
    {
        if (_waiting.Count == 0)
            return;

        // A survey starts once all members are linked, or at its deadline.
        foreach (var survey in _waiting.FindAll(each => !partners.UnlinkedMembers.Any() || context.IsDueElseSchedule(each.Deadline)))
        {
            _waiting.Remove(survey);
            AskAll(survey.OnDone);
        }
    }

    /// <summary>Reads a whole list, page by page. The callback gets null if the peer does not respond.</summary>
    /// <param name="peer">The peer, or null for this node.</param>
    /// <param name="failedOf">The subscription whose failed messages to list, or null to list the subscriptions.</param>
    /// <param name="onDone">The callback.</param>
    public void Read(LogPeer? peer, CursorName? failedOf, Action<SubscriptionList?> onDone)
    {
        var all = new SubscriptionList();
        AskNext();

        void AskNext()
        {
            var request = new ListSubscriptions { FailedOf = failedOf, Skip = all.Subscriptions.Count + all.Messages.Count };
            if (peer is null)
                OnPage(local.List(request, isVisible: static _ => true));
            else
                requests.Ask(peer, new LogMessage { ListSubscriptions = request }, answer => OnPage(answer?.Subscriptions));
        }

        void OnPage(SubscriptionList? page)
        {
            all.MergeFrom(page);
            if (page is { HasMore: true } && page.Subscriptions.Count + page.Messages.Count > 0
                && all.Subscriptions.Count + all.Messages.Count < MaxItems)
                AskNext();
            else
                onDone(page is null ? null : all);
        }
    }

    private static SurveyedSubscription Merge(IEnumerable<SurveyedSubscription> copies, bool allResponded)
    {
        var best = copies.MaxBy(each => (each.Info.RunsHere, each.Info.Cursor.Generation, each.Info.Cursor.Version, each.Info.Behind))!;

        // If every node has responded, the node that runs the subscription would have reported it.
        best.Info.SeemsToRun &= !allResponded;
        return best;
    }

    /// <summary>
    /// A subscription that has caught up saves nothing, so an old cursor does not show that it has stopped. Only an answer does: from the
    /// node of a named subscription, and for a group from all nodes.
    /// </summary>
    private SurveyedSubscription WithDoubt(SurveyedSubscription found, List<LogPeer> responders, IEnumerable<string> unresponsive)
    {
        var name = found.Info.Name;
        var hasOwnerAnswered = !name.IsGroup && (name.Node == context.Settings.NodeName
            || responders.Exists(peer => name.Node == (peer.ReportedName?.Name ?? peer.ClusterAddress)));
        return found.Info.RunsHere || hasOwnerAnswered || LifeCycleText.OfSilence(unresponsive) is not { } silence
            ? found
            : found with { Doubt = $"{silence}, and may run it" };
    }

    private void AskAll(Action<SurveyResult> onDone)
    {
        LogPeer?[] asked = [null, .. Peers];
        var found = new List<SurveyedSubscription>();
        var responders = new List<LogPeer>();
        var pendingCount = asked.Length;
        var unresponsive = partners.MembersWithPeers.ToHashSet();
        foreach (var peer in asked)
        {
            Read(peer, failedOf: null, list =>
            {
                var name = peer?.ClusterAddress ?? (peer is null && context.IsClusterMember
                    ? context.Settings.NodeName : (peer?.Contact ?? context.Self).Id.ShortId);
                found.AddRange(list?.Subscriptions.Select(info => new SurveyedSubscription(info, peer?.Contact.Id, name)) ?? []);
                if (list is null)
                    unresponsive.Add(name);
                else
                    unresponsive.Remove(name);
                if (list is not null && peer is not null)
                    responders.Add(peer);
                if (--pendingCount > 0)
                    return;

                // Outside a cluster, any node without a link to this one may run a group.
                var merged = found.GroupBy(
                    each => each.Info.Name,
                    (name, copies) => Merge(copies, allResponded: context.IsClusterMember ? unresponsive.Count == 0 : !name.IsGroup));
                var existing = merged.Where(each => !each.Info.IsDeleted).Select(each => WithDoubt(each, responders, unresponsive));
                onDone(new SurveyResult([.. existing], [.. unresponsive]));
            });
        }
    }
}
