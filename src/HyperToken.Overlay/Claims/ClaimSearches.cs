using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Queries keepers on behalf of the application. If this peer is a keeper itself, its own <see cref="ClaimExchange"/> responds too.
/// </summary>
internal sealed class ClaimSearches(
    PeerId self, ClaimExchange exchange, KeeperRounds rounds, ConflictAnnouncer announcer, LookupStarter lookups, PeerCounters counters)
    : KeeperSearches<ClaimSearch>(lookups, LookupPurpose.Claim)
{
    private uint _lastNumber;

    /// <summary>
    /// Starts a search that reads the claims of a key, and stores <paramref name="claim"/> if there is one. Returns the search's number.
    /// </summary>
    public uint Start(in PeerId key, Claim? claim, Turn turn)
    {
        var search = new ClaimSearch(++_lastNumber, key, claim, rounds.RangeIn(turn.Neighbours).Radius, turn.Now);
        if (Count < MaxSearches)
        {
            LookUp(search, search.LookupSize, turn);
        }
        else
        {
            counters.ClaimQueriesRefused++;
            search.MissedByLookup = 0;
            OnEnded(search, turn);
        }

        return search.Number;
    }

    /// <summary>Handles a keeper's response. Returns false if a claim in it is forged.</summary>
    public bool OnKeptClaims(Contact from, KeptClaimsFrame reply, Turn turn)
    {
        if (SearchOf(reply.Request) is not { } search || !search.Expects(from.Id))
        {
            counters.UnmatchedReplies++;
            return true;
        }

        search.KnownKeepers = Math.Max(search.KnownKeepers, reply.KnownKeepers);
        var isValid = search.OnResponse(from.Id, reply.Outcome, reply.Claims, exchange.DateOf(turn.Now));
        if (!isValid)
            counters.ClaimsRejected++;

        Continue(search, turn);
        return isValid;
    }

    protected override void OnPeersFound(ClaimSearch search, LookupResult lookup, Turn turn)
    {
        search.PeersQueried = Math.Max(search.PeersQueried, lookup.Queries - lookup.RetriedQueries);
        Contact[] capable = [.. lookup.Closest.Where(contact => contact.Plans.HasFlag(PlanSet.Claims))];
        if (capable.Length < ClaimResult.MaxKeepers
            && lookup.Closest.Count >= search.LookupSize
            && search.LookupSize < KeeperRange.MaxPeers)
        {
            // Some of the closest peers cannot keep claims.
            search.LookupSize = Math.Min(2 * search.LookupSize, KeeperRange.MaxPeers);
            LookUp(search, search.LookupSize, turn);
        }
        else
        {
            var missed = lookup.Unanswered.Count(contact => contact.Plans.HasFlag(PlanSet.Claims));
            search.MissedByLookup = lookup.Exhausted ? Math.Max(1, missed) : missed;
            AskKeepers(search, capable, turn);
        }
    }

    protected override void OnEnded(ClaimSearch search, Turn turn)
    {
        var result = search.Result;
        if (result.Claims is [var first, var second])
            announcer.Report(first, second, wasBroadcast: false, exchange.DateOf(turn.Now), turn.Output);

        turn.Signal(new ClaimCompleted(search.Number, result));
    }

    /// <summary>Chooses the keepers among the peers that can keep claims, and asks those that the lookup has not asked.</summary>
    private void AskKeepers(ClaimSearch search, Contact[] capable, Turn turn)
    {
        var range = rounds.RangeIn(turn.Neighbours);
        var radius = search.Claim is null ? range.SearchRadius : range.Radius;
        var closer = capable.Count(contact => search.Key.CompareDistance(contact.Id, self) < 0);
        var isKeeper = !turn.Neighbours.IsLeaf && IsKeeper(self, closer);

        // The list lacks this peer. If this peer is a keeper, each farther contact has one more keeper ahead of it.
        Contact[] keepers = [.. capable.Where((contact, index) => IsKeeper(contact.Id, index + (isKeeper && index >= closer ? 1 : 0)))];
        search.ExpectResponsesFrom([.. keepers.Select(contact => contact.Id), .. isKeeper ? [self] : (PeerId[])[]], turn.Now);
        if (isKeeper)
        {
            var response = exchange.Respond(self, search.LookupNumber, search.Key, search.Claim, turn);
            search.OnResponse(self, response.Outcome, response.Claims, exchange.DateOf(turn.Now));
        }

        var lookupRange = search.Range;
        foreach (var keeper in keepers)
        {
            if (search.PendingKeepers.Contains(keeper.Id) && !lookupRange.SendsRequestTo(keeper, search.Key))
                turn.Send(keeper, lookupRange.Request);
        }

        bool IsKeeper(in PeerId peer, int closer) => closer < ClaimResult.MaxKeepers || search.Key.DistanceTo(peer).Prefix < radius;
    }
}
