using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Topics;

/// <summary>The peer's links and its cluster, as the topics know them. Reports both to the router once the router has started.</summary>
internal sealed class TopicNeighbours(TopicContext context, TopicRouter router)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<PeerId, NeighbourLinked> _links = [];
    private readonly HashSet<PeerId> _dialled = [];
    private IReadOnlyList<string>? _clusterMembers;
    private bool _isJoining;
    private long _sessionsEnded;
    private Instant _ensureSessionsAt;
    private Instant _dialAgainAt;

    /// <summary>Handles a signal about links or the cluster. Returns false for any other signal.</summary>
    public bool TryHandle(NodeSignal signal)
    {
        switch (signal)
        {
            case NeighbourLinked linked:
                var isNew = _links.TryAdd(linked.Contact.Id, linked);
                _links[linked.Contact.Id] = linked;
                Introduce(linked, isNew);
                return true;
            case NeighbourUnlinked unlinked:
                _links.Remove(unlinked.Id);
                return true;
            case NeighbourGone gone:
                router.ForgetLegacyPeer(gone.Id);
                return true;
            case ClusterMembersChanged changed:
                router.OnClusterMembers(_clusterMembers = changed.Others);
                return true;
            case JoiningChanged changed:
                _isJoining = changed.IsJoining;
                return true;
            default:
                return false;
        }
    }

    public void Send(PeerId to, SessionPacket packet) =>
        context.Signal(new SendPacket(to, packet, _links.GetValueOrDefault(to)?.Link ?? HostHandle.None));

    /// <summary>
    /// Opens a link unless there is one, or this peer is at its link limit. Beyond the limit, each new link would close another one.
    /// </summary>
    public void Connect(Contact to)
    {
        if (_links.ContainsKey(to.Id) || !to.IsDialable || _links.Count >= context.MaxLinks)
            return;

        if (context.Now >= _dialAgainAt)
        {
            _dialled.Clear();
            _dialAgainAt = context.Now + RetryInterval;
        }

        if (_dialled.Add(to.Id))
            context.Signal(new Connect(to));
    }

    public void Advance()
    {
        if (!router.IsStarted)
            return;

        // Outside an Akka cluster there is no list of members to wait for.
        if (!router.IsReady && (context.Self.ClusterAddress.Length == 0 || (_clusterMembers is not null && !_isJoining)))
            router.OnJoined(expectsOthers: _clusterMembers?.Count > 0);

        // A session may end while its link stays open, and the neighbour may be back later.
        if (_sessionsEnded != router.SessionsEnded)
            (_sessionsEnded, _ensureSessionsAt) = (router.SessionsEnded, Instant.Min(_ensureSessionsAt, context.Now + RetryInterval));
        if (!context.IsDueElseSchedule(_ensureSessionsAt))
            return;

        foreach (var linked in _links.Values)
            Introduce(linked, isNewLink: false);

        var lacksSession = _links.Values.Any(linked => SupportsSessions(linked) && !router.HasSessionWith(linked.Contact.Id));
        context.WakeAt(_ensureSessionsAt = lacksSession ? context.Now + RetryInterval : Instant.Never);
    }

    private static bool SupportsSessions(NeighbourLinked linked) => linked.Abilities.HasFlag(LinkAbilities.Sessions);

    private void Introduce(NeighbourLinked linked, bool isNewLink)
    {
        if (SupportsSessions(linked))
            router.OnNeighbour(linked.Contact.Id, isNewLink);
        else if (router.IsStarted)
            router.OnLegacyNeighbour(linked.Contact.Id);
    }
}
