using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>Keeps a session open with each neighbour once the router has started, and dials the nodes that have no link.</summary>
internal sealed class SessionOpener(TopicContext context, TopicRouter router)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly HashSet<PeerId> _dialled = [];
    private long _sessionsEnded;
    private Instant _ensureSessionsAt;
    private Instant _dialAgainAt;

    /// <summary>Whether the peer makes its first attempt to join the network.</summary>
    public bool IsJoining { private get; set; }

    /// <summary>
    /// Opens a link unless there is one, or this peer is at its link limit. Beyond the limit, each new link would close another one.
    /// </summary>
    public void Connect(Contact to)
    {
        if (context.Members.Find(to.Id) is not null || !to.IsDialable || context.Members.Neighbours.Count >= context.MaxLinks)
            return;

        if (context.Now >= _dialAgainAt)
        {
            _dialled.Clear();
            _dialAgainAt = context.Now + RetryInterval;
        }

        if (_dialled.Add(to.Id))
            context.Output.Connect(to);
    }

    public void Advance()
    {
        if (!router.IsStarted)
            return;

        // Outside an Akka cluster there is no list of members to wait for.
        if (!router.IsReady && (context.Self.ClusterAddress.Length == 0 || (context.Members.Cluster is not null && !IsJoining)))
            router.OnJoined(expectsOthers: context.Members.Cluster?.Count > 0);

        // A session may end while its link stays open, and the neighbour may be back later.
        if (_sessionsEnded != router.SessionsEnded)
        {
            _sessionsEnded = router.SessionsEnded;
            _ensureSessionsAt = Instant.Min(_ensureSessionsAt, context.Now + RetryInterval);
        }

        if (!context.IsDueElseSchedule(_ensureSessionsAt))
            return;

        foreach (var linked in context.Members.Neighbours)
            router.OnNeighbour(linked.Contact.Id, isNewLink: false);

        var lacksSession = context.Members.Neighbours.Any(linked => !router.HasSessionWith(linked.Contact.Id));
        _ensureSessionsAt = lacksSession ? context.Now + RetryInterval : Instant.Never;
        context.WakeAt(_ensureSessionsAt);
    }
}
