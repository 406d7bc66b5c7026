using HyperToken.Overlay.Supernode;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>A page in a <see cref="ForwardingTree"/>: its position, and how reliable it has been.</summary>
internal sealed class TreePage(RelayClient client, Instant joinedAt)
{
    /// <summary>
    /// The thresholds for scoring a forwarder. They are lower than for peers, because page visits are short and a leaf has only one link.
    /// </summary>
    public static readonly SupernodeMinima ScoreThresholds = new() { MinUptime = TimeSpan.FromMinutes(5), MinConnections = 1 };

    /// <summary>
    /// The penalty at which a page may not forward. One failure stays below it, so a single lying child cannot demote a forwarder that
    /// serves other children.
    /// </summary>
    private const double MaxPenalty = 1.4;

    private static readonly TimeSpan HalfLife = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(10);

    private readonly List<(string Child, Instant At)> _failedChildren = [];
    private DecayingCount _penalty;
    private DecayingCount _lostParents;
    private double _loss;

    public RelayClient Client => client;

    public PageTier Tier { get; set; }

    /// <summary>The link from the page's parent. Until it is open, the relay sends the page everything.</summary>
    public PageLink? Uplink { get; set; }

    public List<PageLink> Downlinks { get; } = [];

    /// <summary>The id of the parent whose link has failed last.</summary>
    public string? LastFailedParentId { get; private set; }

    /// <summary>The end of the back-off before the page gets another parent.</summary>
    public Instant RetryAt { get; private set; }

    /// <summary>In bytes per second. A page that has not forwarded yet has no measurement, and is assumed to have the minimum.</summary>
    public double Bandwidth { get; private set; } = ScoreThresholds.MinBandwidth;

    public bool MayForward(Instant now) => client.Forwarding == ForwardingRole.Forward && _penalty.At(now) < MaxPenalty;

    /// <summary>
    /// Rates the page as a forwarder. The relay observes uptime, links and failures itself. It trusts the page only for bandwidth and loss.
    /// </summary>
    public double Score(Instant now)
    {
        var failureRate = _loss + _penalty.At(now) + (_lostParents.At(now) / 4);
        var links = Downlinks.Count(link => link.IsOpen) + (Uplink?.IsOpen == true ? 1 : 0);
        return SupernodeScore.Of(new NodeStats(now - joinedAt, Bandwidth, failureRate, links), ScoreThresholds);
    }

    public void UpdateStatistics(PageStatistics statistics)
    {
        Bandwidth = statistics.Bandwidth ?? Bandwidth;
        _loss = statistics.Loss;
    }

    /// <summary>
    /// Records that this page's uplink has failed. The relay cannot see which end is at fault, so it penalises the parent. The more often a
    /// child fails, the smaller the penalty, and the longer the child's back-off.
    /// </summary>
    public void NoteFailure(PageLink link, Instant now)
    {
        var parent = link.Parent;
        _lostParents = _lostParents.Plus(1, now);
        var failures = _lostParents.At(now);

        // A parent that serves other children is spared in two cases: the link never opened (many pairs of pages cannot connect), or
        // this child's previous failure was with the same parent.
        var otherChildrenServed = parent.Downlinks.Count(other => other != link && other.IsOpen);
        if (otherChildrenServed == 0 || (link.IsOpen && LastFailedParentId != parent.Client.Id))
            parent._penalty = parent._penalty.Plus(1 / failures, now);

        parent.NoteFailedChild(client.Id, otherChildrenServed, now);
        LastFailedParentId = parent.Client.Id;
        RetryAt = now + TimeSpan.FromSeconds(Math.Min(Math.Pow(4, failures - 1), MaxBackoff.TotalSeconds));
    }

    public void Send(ServerMessage message)
    {
        // Queue nothing for a disconnected page: links and payload numbers mean nothing on its next connection.
        if (client.ReceivesNews)
            client.Send(message, Urgency.Certain);
    }

    /// <summary>
    /// Raises the penalty to the level for demotion once a forwarder has failed at least two children, and more than it still serves.
    /// </summary>
    private void NoteFailedChild(string child, int served, Instant now)
    {
        _failedChildren.RemoveAll(failure => failure.Child == child || failure.At + HalfLife < now);
        _failedChildren.Add((child, now));
        if (_failedChildren.Count <= Math.Max(1, served))
            return;

        _penalty = new DecayingCount(Math.Max(_penalty.At(now), _failedChildren.Count), now);
        _failedChildren.Clear();
    }

    private readonly record struct DecayingCount(double Value, Instant Since)
    {
        public double At(Instant now) => Value * Math.Pow(0.5, (now - Since) / HalfLife);

        public DecayingCount Plus(double amount, Instant now) => new(At(now) + amount, now);
    }
}

/// <summary>The relay sends to roots, roots to branches, and branches to leaves. Fixed tiers rule out cycles and long paths.</summary>
internal enum PageTier
{
    Leaf,
    Branch,
    Root,
}
