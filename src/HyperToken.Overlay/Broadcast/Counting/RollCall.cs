using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Counting;

/// <summary>
/// Chooses whom a peer asks for a count besides its delegates: its leaves, and its neighbours in the order of ids. A tree has one way to
/// each peer, and never learns of a peer that a firewall hides on that way. The roll call adds several ways.
/// </summary>
/// <param name="timeouts">Tells which contacts are dead.</param>
/// <param name="isInCluster">Whether this peer is a member of a cluster. Members all know each other, so none is hidden.</param>
internal sealed class RollCall(ResponseTimeouts timeouts, bool isInCluster)
{
    private const int NeighboursPerSide = 3;

    /// <summary>The time in which a new peer finds out that it cannot be dialled, and becomes a leaf.</summary>
    private static readonly TimeSpan NewcomerTime = TimeSpan.FromSeconds(30);

    private Instant _hasNewcomersUntil;

    public void OnContactAdded(Contact contact, Turn turn)
    {
        var table = turn.Neighbours.Table;
        var bucket = PeerId.Bits - 1 - table.Self.DistanceTo(contact.Id).LeadingZeros;
        if (bucket <= table.NearHeight)
            _hasNewcomersUntil = turn.Now + NewcomerTime;
    }

    /// <summary>New neighbours may all be behind NAT. They then do not know each other, and cannot pass the roll call on.</summary>
    public RollCallStage StageFor(ReachTally tally, Instant now) =>
        tally.IsTreeInDoubt || (!isInCluster && now < _hasNewcomersUntil) ? RollCallStage.Wide : RollCallStage.Narrow;

    public IEnumerable<Contact> Choose(HeldMessage held, RollCallStage stage, PeerNeighbours neighbours) =>
        held.MaySend(acceptsUnsigned: false) ? LeavesOf(neighbours).Concat(NeighboursOf(neighbours, stage)) : [];

    /// <summary>Standby leaves are asked too: their primary supernode may have crashed, or they may be moving here.</summary>
    private static IEnumerable<Contact> LeavesOf(PeerNeighbours neighbours) =>
        neighbours.Role is { } role ? role.PrimaryLeaves.Concat(role.StandbyLeaves) : [];

    /// <summary>
    /// The order of ids is a ring, in which every peer is the neighbour of several others. By XOR distance, a peer that is alone in its
    /// subtree is nobody's nearest, and that is the kind of peer that trees skip.
    /// </summary>
    private IEnumerable<Contact> NeighboursOf(PeerNeighbours neighbours, RollCallStage stage)
    {
        if (neighbours.IsLeaf || (isInCluster && stage != RollCallStage.Wide))
            return [];

        var table = neighbours.Table;
        Contact[] ring =
        [
            .. table.Entries
                .Where(entry => timeouts.TrustIn(entry) != Trust.Dead)
                .Select(entry => entry.Contact)
                .OrderBy(contact => contact.Id.CompareTo(table.Self) < 0)
                .ThenBy(contact => contact.Id),
        ];
        var perSide = stage == RollCallStage.Wide ? table.K : NeighboursPerSide;
        return ring.Take(perSide).Union(ring.TakeLast(perSide));
    }
}

/// <summary>How many neighbours a peer has asked for one message.</summary>
internal enum RollCallStage : byte
{
    NotBegun,
    Narrow,

    /// <summary>A bucket's worth on each side, because the tree may skip many peers here.</summary>
    Wide,
}
