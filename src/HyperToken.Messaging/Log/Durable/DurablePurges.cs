namespace HyperToken.Messaging.Log;

/// <summary>
/// Carries out operators' requests to purge a topic. This node reads the topic for a moment, so that the members list their messages to it.
/// It marks those as obsolete, and its inventories tell the others. So a purge that arrives late never takes a later message.
/// </summary>
internal sealed class DurablePurges(
    LogContext context, StreamCatalog catalog, LogPartners partners, DurableMembers members, DurableStorage storage)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly List<Purge> _running = [];

    public bool IsRunning(DurableTopic topic) => _running.Exists(purge => purge.Topic == topic);

    public void Begin(PurgeTopic request)
    {
        if (context.IsClusterMember && catalog.FindTopic(request.Topic) is { IsActive: true } topic)
        {
            _running.Add(new Purge(request, topic, context.Now + Timeout));
            topic.NeedsReview = true;
            return;
        }

        var names = catalog.DurableTopics.Where(each => each.IsActive).Select(each => $"'{each.Name}'").DefaultIfEmpty("none");
        request.Answer(new SteeringRefused($"'{request.Topic}' is not a durable topic. This node knows {string.Join(", ", names)}."));
    }

    public void Advance()
    {
        if (_running.Count > 0)
            _running.RemoveAll(TryFinish);
    }

    private bool TryFinish(Purge purge)
    {
        var topic = purge.Topic;
        var responsive = Array.FindAll(members.Listed, member => member.IsResponsive);
        if (purge.Count is null && members.IsKnown && topic.IsRead && responsive.All(member => member.CopyOf(topic).HasListedAll))
        {
            purge.Count = topic.Streams.Sum(MarkObsolete);
            purge.SilentAtCount = [.. SilentBeside(responsive)];
        }

        if (purge.Count is { } count && topic.Streams.All(stream => members.AvailableOf(stream).Intersect(stream.Obsolete).IsEmpty))
            Succeed(purge, new PurgeResult(count, [.. purge.SilentAtCount.Union(SilentBeside(responsive))]));
        else if (context.Now >= purge.Deadline)
            purge.Request.Answer(new SteeringRefused(DescribeTimeout(purge)));
        else
            return false;

        return true;
    }

    private IEnumerable<string> SilentBeside(DurableMember[] responsive) =>
        partners.MembersWithPeers.Except(responsive.Select(member => member.Peer.ClusterAddress!));

    private void Succeed(Purge purge, PurgeResult result)
    {
        if (result.Warning is { } warning)
            context.Warn($"purge {purge.Topic.Name}", $"The purge of '{purge.Topic.Name}' may be incomplete. {warning}");
        purge.Request.Answer(result);
    }

    private static string DescribeTimeout(Purge purge) => purge.Count is null
        ? "The members have not listed their messages in time, so nothing was purged. 'hypertoken status' shows which are silent."
        : "The messages are purged, but some members have yet to delete them.";

    private long MarkObsolete(DurableStream stream)
    {
        var all = RangeSet.Of(stream.Last > 0 ? [1, stream.Last] : []);
        var count = members.AvailableOf(stream).Intersect(all).Except(stream.Obsolete).Count;
        storage.MarkObsolete(stream, all);
        return count;
    }

    private sealed record Purge(PurgeTopic Request, DurableTopic Topic, Instant Deadline)
    {
        /// <summary>The number of purged messages, or null while the members list them.</summary>
        public long? Count { get; set; }

        /// <summary>The members whose messages the purge may have missed, even if they respond again before it ends.</summary>
        public string[] SilentAtCount { get; set; } = [];
    }
}
