using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Knows for which keys this keeper's word is evidence. A verdict needs a majority of a key's 20 closest keepers, and two majorities
/// overlap only among the same keepers. So a newcomer votes only once it has caught up, and a keeper takes over the vote of a lost
/// neighbour only once it has caught up again.
/// </summary>
internal sealed class KeeperStanding(PeerId self, ClaimSettings settings, AbsentKeepers absent)
{
    /// <summary>With fewer lost neighbours, each key has enough other keepers that vote.</summary>
    private const int ManyLost = 5;

    /// <summary>The neighbours that were evicted since this keeper last caught up, and when.</summary>
    private readonly Dictionary<PeerId, Instant> _lost = [];
    private KeeperView? _view;

    /// <summary>Whether this keeper has pulled the claims of most of its neighbours since it began to take claims.</summary>
    public bool IsEstablished { get; private set; }

    /// <summary>Whether it still has every claim that it has ever confirmed. A keeper that starts empty may have lost some.</summary>
    public bool HasKeptItsWord { get; private set; }

    /// <summary>When the neighbours that were lost make it worth catching up again.</summary>
    public Instant RenewalDueAt => _lost.Count == 0 ? Instant.Never
        : _lost.Count >= ManyLost ? Instant.Zero
        : Instant.EarliestOf(_lost.Values, at => at) + AbsentKeepers.Retention;

    public KeeperView ViewOf(PeerNeighbours neighbours) =>
        ReferenceEquals(_view?.Table, neighbours.Table) ? _view : _view = new KeeperView(neighbours.Table, settings);

    /// <summary>Counts the keepers of a small network, with this peer and those that are silent.</summary>
    public int CountKeepers(Turn turn)
    {
        var table = turn.Neighbours.Table;
        var known = (turn.Neighbours.IsLeaf ? 0 : 1) + ViewOf(turn.Neighbours).All.Length;
        if (known < ClaimResult.MaxKeepers)
            known += absent.At(turn.Now).Count(id => !table.Contains(id));

        return Math.Clamp(known, absent.ExpectsOthers ? 2 : 0, ClaimResult.MaxKeepers);
    }

    /// <summary>The neighbours that have vanished, and whose claims this keeper may lack.</summary>
    public IEnumerable<PeerId> Vanished(Turn turn) =>
        absent.At(turn.Now).Where(id => IsEstablished ? _lost.ContainsKey(id) : ViewOf(turn.Neighbours).IsNear(id));

    /// <summary>The supernodes that this peer has had as a leaf, until it has caught up. They show that the network is not new.</summary>
    public IEnumerable<PeerId> FormerSupernodes(Turn turn) => absent.SupernodesAt(turn.Now).Select(each => each.Id);

    /// <summary>
    /// Lists the keepers that a newcomer has to count, whether or not it meets them. In a small network that is all of them, because some
    /// may have vanished without this peer noticing yet.
    /// </summary>
    public IEnumerable<PeerId> ListForNewcomers(Turn turn)
    {
        var view = ViewOf(turn.Neighbours);
        var present = view.All.Length < ClaimResult.MaxKeepers ? view.All : [];
        return present.Union(absent.At(turn.Now).Where(id => view.IsNear(id))).Union(FormerSupernodes(turn));
    }

    /// <summary>
    /// Whether a newcomer can catch up from this keeper. It cannot while the lost neighbours may be the larger side of a partition.
    /// </summary>
    public bool CanVouch(Turn turn) => IsEstablished && 2 * Vanished(turn).Count() < ClaimResult.MaxKeepers;

    public bool Votes(in PeerId key, PeerNeighbours neighbours)
    {
        var closer = 0;
        foreach (var other in ViewOf(neighbours).All)
        {
            if (key.CompareDistance(other, self) < 0)
                closer++;
        }

        foreach (var other in _lost.Keys)
        {
            if (key.CompareDistance(other, self) < 0)
                closer++;
        }

        return IsEstablished && closer < ClaimResult.MaxKeepers;
    }

    /// <summary>Lists the keepers that may take claims while this one is down.</summary>
    public HashSet<PeerId> ListNeighbours(Turn turn)
    {
        var view = ViewOf(turn.Neighbours);
        var known = view.Nearby.Concat(view.Suspects).Concat(absent.SupernodesAt(turn.Now));
        return [.. known.Select(each => each.Id), .. absent.At(turn.Now).Where(id => view.IsNear(id))];
    }

    /// <summary>Expects the neighbours from a file back.</summary>
    public void Restore(IReadOnlyCollection<PeerId>? neighbours, Turn turn)
    {
        HasKeptItsWord = neighbours is not null;
        foreach (var id in neighbours?.Where(id => !turn.Neighbours.Table.Contains(id)) ?? [])
            absent.Add(id, address: null, turn.Now);
    }

    /// <summary>This keeper has missed claims while it took none, or has lost some.</summary>
    public void Revoke(bool hasLostClaims)
    {
        IsEstablished = false;
        HasKeptItsWord &= !hasLostClaims;
    }

    public void OnCaughtUp(Instant begunAt)
    {
        IsEstablished = HasKeptItsWord = true;
        absent.ForgetSupernodes();
        foreach (var (id, _) in _lost.Where(each => each.Value <= begunAt))
            _lost.Remove(id);
    }

    public void OnAdded(in PeerId neighbour) => _lost.Remove(neighbour);

    public void OnEvicted(Contact neighbour, Turn turn)
    {
        // In a small network every keeper votes on every key anyway.
        var view = ViewOf(turn.Neighbours);
        var isLarge = view.All.Length + _lost.Count >= ClaimResult.MaxKeepers;
        if (isLarge && view.IsNear(neighbour.Id) && _lost.Count < KeeperRange.MaxPeers)
            _lost[neighbour.Id] = turn.Now;
    }
}
