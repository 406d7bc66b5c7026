using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Estimates from a round's answers how many neighbours can dial a peer. Those of whom nothing is known count on neither side.
/// </summary>
internal sealed class Tally
{
    private readonly List<Contact> _possibleSupernodes = [];
    private readonly bool _hasRoles;
    private int _all;
    private int _reaching;
    private int _failing;

    /// <summary>The failing neighbours without those that have dialled the peer. The latter know an address that works for them.</summary>
    private int _cutOff;

    /// <param name="neighbours">All neighbours, asked or not.</param>
    /// <param name="round">The answers.</param>
    /// <param name="hasRoles">Whether the strategy has supernodes and leaves.</param>
    public Tally(IReadOnlyList<Neighbour> neighbours, DialBackRound round, bool hasRoles)
    {
        _hasRoles = hasRoles;

        // A mate that does not answer may only share the address of an internet provider.
        var mates = round.SiteMates.Select(mate => mate.Id).Where(id => round.HasReached(id)).ToHashSet();
        _all = _reaching = mates.Count;
        foreach (var group in neighbours.Where(neighbour => !mates.Contains(neighbour.Contact.Id)).GroupBy(neighbour => neighbour.Vantage))
            Add([.. group], [.. round.Witnesses.Where(witness => witness.Vantage == group.Key)], round);
    }

    /// <summary>The number of neighbours that cannot dial the peer.</summary>
    public int Failing => _failing;

    /// <summary>The witnesses that have failed, that this peer has dialled itself, and that are or may become servers.</summary>
    public IReadOnlyList<Contact> PossibleSupernodes => _possibleSupernodes;

    /// <summary>
    /// Assumes this many failing neighbours at least, if there are any. A leaf has few links, and so sees only some of them.
    /// </summary>
    public void AssumeFailing(int count)
    {
        var unseen = _failing > 0 ? Math.Max(0, count - _failing) : 0;
        _all += unseen;
        _failing += unseen;
        _cutOff += unseen;
    }

    /// <summary>Returns null if too many neighbours are unknown.</summary>
    public OwnReachability? Verdict(bool mayBecomeLeaf)
    {
        if (2 * _failing > _all)
        {
            var doesLeafHelp = 2 * _cutOff > _all && _possibleSupernodes.Count > 0;
            return mayBecomeLeaf && doesLeafHelp ? OwnReachability.Leaf : OwnReachability.UndialableServer;
        }

        if (_reaching == 0 || 2 * _reaching < _all)
            return null;

        return _reaching < _all ? OwnReachability.PartlyDialable : OwnReachability.Dialable;
    }

    /// <summary>One witness that has reached the peer outweighs all others of its vantage, so liars cannot outvote it.</summary>
    private void Add(Neighbour[] group, Neighbour[] asked, DialBackRound round)
    {
        var failed = Array.FindAll(asked, witness => round.HasFailed(witness.Contact.Id));
        if (asked.Any(witness => round.HasReached(witness.Contact.Id)))
        {
            // Under a strategy with roles, leaves are no reason to stay a supernode: they can attach to any other.
            var reaching = _hasRoles ? Math.Max(1, group.Count(neighbour => neighbour.Contact.Mode == ContactMode.Server)) : group.Length;
            _all += reaching;
            _reaching += reaching;
            return;
        }

        _all += group.Length;
        if (2 * failed.Length > asked.Length)
        {
            _failing += group.Length;
            _cutOff += group.Count(neighbour => !neighbour.HasDialled);
            _possibleSupernodes.AddRange(
                failed.Where(witness => witness is { HasDialled: false, Contact.IsDialable: true }).Select(witness => witness.Contact));
        }
    }
}
