using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Remembers the topics that this node publishes to and for which it knows no subscriber. That alone is normal, so it warns only of one
/// that resembles a topic which is read or declared.
/// </summary>
internal sealed class UnreadTopicWatch(TopicContext context, TopicRouter router, IPublishedTopics published)
{
    private const int MaxWarnings = 16;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>The time that subscribers get to start.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>How long a warning waits for nodes that do not report their subscribers. It then says so.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>How long after its last message a topic is checked. Afterwards an idle node sets no timer.</summary>
    private static readonly TimeSpan CheckedFor = Patience + Grace;

    private static readonly TimeSpan ListedFor = TimeSpan.FromHours(1);

    private readonly Dictionary<string, Entry> _unread = [];
    private readonly HashSet<string> _warnedOf = [];
    private Instant _checkAt = Instant.Zero;
    private bool _hasRecent;
    private bool _knewAllAtLastCheck;

    /// <summary>Without a router, a node learns nothing of the subscribers of other nodes.</summary>
    private bool KnowsAllSubscribers => router.IsStarted
        ? router.KnowsAllSubscribers
        : context.Self.ClusterAddress.Length == 0 && context.Members.Neighbours.Count == 0;

    public void Advance()
    {
        if ((!_hasRecent && published.IsEmpty) || !context.IsDueElseSchedule(_checkAt))
            return;

        Update();
        var knowsAll = KnowsAllSubscribers;
        foreach (var entry in Suspects())
        {
            StartRouterInCluster();

            // The subscribers of a cluster that has only just formed are still starting.
            var waited = context.Now - entry.FirstAt;
            if (knowsAll ? _knewAllAtLastCheck && waited >= Grace : router.IsStarted && !router.HasOverflowed && waited >= Patience)
                Warn(entry, knowsAll);
        }

        _knewAllAtLastCheck = knowsAll;
        _hasRecent = _unread.Values.Any(IsRecent);
        _checkAt = context.Now + CheckInterval;
        context.WakeAt(_checkAt);
    }

    public UnreadTopics Report()
    {
        var known = new KnownTopics(router.Registry, context.LogSettings.DurableTopics);
        var topics = _unread.Values.Where(IsListed).OrderByDescending(entry => entry.Similar is not null)
            .ThenByDescending(entry => entry.LastAt)
            .Select(entry => entry.Topic)
            .Union(published.Names)
            .Where(topic => !known.IsRead(topic))
            .Take(UnreadTopics.MaxTopics)
            .Select(topic => new UnreadTopic(topic, known.FindSimilar(topic)));
        return new UnreadTopics([.. topics], KnowsAllSubscribers);
    }

    private void Update()
    {
        foreach (var topic in published.TakeAll())
        {
            _unread.TryAdd(topic, new Entry(topic, context.Now));
            _unread[topic].LastAt = context.Now;
        }

        var known = new KnownTopics(router.Registry, context.LogSettings.DurableTopics);
        foreach (var entry in _unread.Values.ToArray())
        {
            if (!IsListed(entry) || known.IsRead(entry.Topic))
                _unread.Remove(entry.Topic);
            else if (IsRecent(entry))
                entry.Similar = known.FindSimilar(entry.Topic);
        }

        // A flood of short-lived topics must not displace a suspect.
        var surplus = _unread.Values.OrderByDescending(entry => entry.Similar is not null).ThenByDescending(entry => entry.LastAt)
            .Skip(IPublishedTopics.MaxTopics);
        foreach (var entry in surplus.ToArray())
            _unread.Remove(entry.Topic);
    }

    private IEnumerable<Entry> Suspects() => _unread.Values.Where(entry => entry.Similar is not null && IsRecent(entry));

    /// <summary>
    /// Only sessions tell whether another node reads a suspect. Outside a cluster the network may be far too large for them, and a guess
    /// would be a false alarm, so only the status shows the topic there.
    /// </summary>
    private void StartRouterInCluster()
    {
        if (context.Members.Cluster is { Count: < SessionTable.MaxNodes })
            router.Start();
    }

    private void Warn(Entry entry, bool isCertain)
    {
        // One mistake can spoil all topics of a pattern.
        var mistake = TopicOrPattern.HasWildcard(entry.Similar!) ? entry.Similar! : entry.Topic;
        if (_warnedOf.Count >= MaxWarnings || !_warnedOf.Add(mistake))
            return;

        var where = isCertain ? "" : " on the nodes that have answered";
        context.Warn(
            $"unread {mistake}",
            $"This node publishes to '{entry.Topic}', which has no subscriber{where}. Did you mean '{entry.Similar}'? "
            + "Topics must match exactly, including case and white space.");
    }

    private bool IsRecent(Entry entry) => context.Now - entry.LastAt < CheckedFor;

    private bool IsListed(Entry entry) => context.Now - entry.LastAt < ListedFor;

    private sealed class Entry(string topic, Instant firstAt)
    {
        public string Topic => topic;

        public Instant FirstAt => firstAt;

        public Instant LastAt { get; set; }

        public string? Similar { get; set; }
    }
}
