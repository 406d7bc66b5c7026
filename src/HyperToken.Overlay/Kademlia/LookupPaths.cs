using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// The paths that a lookup follows to their end, as a defence against eclipse attacks. Hostile peers may return only each other, until no
/// honest contact seems close enough to be queried. Each path starts at a different contact, and continues with the closest contact of each
/// response. Among honest peers the paths converge and cost little. This is a mutable struct: keep it in a field and never copy it.
/// </summary>
internal struct LookupPaths
{
    /// <summary>
    /// Multiplies the number of paths for a joining peer. If hostile peers capture its first lookup, its honest neighbours never learn of
    /// it.
    /// </summary>
    private const int NewcomerFactor = 3;

    private readonly CandidateList _candidates;
    private readonly int _pathCount;
    private bool _needsMoreStarts;

    /// <summary>Begins the paths with the contacts that a lookup knows at its start.</summary>
    /// <param name="candidates">The lookup's candidates.</param>
    /// <param name="count">The number of paths. With 1, the lookup queries only the closest contacts.</param>
    /// <param name="isNewcomer">
    /// Whether the peer knows little more than its bootstrap peers. Paths then also start at contacts from their responses.
    /// </param>
    public LookupPaths(CandidateList candidates, int count, bool isNewcomer)
    {
        _candidates = candidates;
        _pathCount = count;
        _needsMoreStarts = isNewcomer;
        if (count > 1)
            Begin(count);
    }

    /// <summary>Returns the closest contact in a response, or the responder if none is closer.</summary>
    public readonly PeerId NextAfter(in PeerId responder, ReadOnlySpan<Contact> response)
    {
        var target = _candidates.Target;
        var closest = responder;
        foreach (var contact in response)
        {
            if (target.CompareDistance(contact.Id, closest) < 0)
                closest = contact.Id;
        }

        return closest;
    }

    /// <summary>Continues a path with a candidate. For a joining peer it also starts new paths, until there are enough.</summary>
    public void Follow(in PeerId next)
    {
        if (_pathCount <= 1)
            return;

        if (_candidates.IndexOf(next) is >= 0 and var index)
            _candidates[index].IsOnPath = true;

        if (_needsMoreStarts)
        {
            Begin(NewcomerFactor * _pathCount);
            _needsMoreStarts = _candidates.Count < NewcomerFactor * _pathCount;
        }
    }

    /// <summary>Returns the closest candidate on a path that has neither answered nor failed and is in a wanted state, or -1.</summary>
    public readonly int FirstPending(Func<CandidateState, bool> wanted)
    {
        var all = _candidates.All;
        for (var i = 0; i < all.Length; i++)
        {
            if (all[i] is { IsOnPath: true, State: not (CandidateState.Answered or CandidateState.Failed) } && wanted(all[i].State))
                return i;
        }

        return -1;
    }

    /// <summary>Spreads the starting points over all candidates, because adjacent candidates may come from the same hostile peer.</summary>
    private readonly void Begin(int paths)
    {
        for (var path = 0; path < paths && path < _candidates.Count; path++)
            _candidates[path * Math.Max(1, _candidates.Count / paths)].IsOnPath = true;
    }
}
