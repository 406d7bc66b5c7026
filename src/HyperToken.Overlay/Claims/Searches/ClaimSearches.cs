using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Finds and queries the keepers of keys. If this peer is a keeper itself, its own <see cref="ClaimResponder"/> responds too.
/// </summary>
internal sealed class ClaimSearches(
    Contact self, ClaimSettings settings, ClaimResponder responder, ClaimChecks checks, KeeperStanding standing, LookupStarter lookups,
    Func<Instant, DateTimeOffset> dateOf)
    : KeeperSearches<ClaimSearch>(lookups, LookupPurpose.Claim)
{
    /// <summary>For this long after its keepers have last agreed that there are no others, a small network needs no lookups.</summary>
    private static readonly TimeSpan WholeNetworkLifetime = TimeSpan.FromSeconds(2);

    /// <summary>A leaf keeps its links for between one and two of these after it has begun a search.</summary>
    private static readonly TimeSpan LinkTime = TimeSpan.FromSeconds(10);

    private readonly PeerCounters _counters = lookups.Counters;
    private (Contact[] Keepers, int Known, Instant Until)? _wholeNetwork;
    private Instant _linksStayUntil;

    public Action<ClaimSearch, ClaimTally, Turn>? Ended { get; set; }

    /// <summary>Whether a peer with an address runs in this process.</summary>
    public Func<PeerId, bool>? IsInThisProcess { private get; init; }

    /// <summary>Starts a search that reads the claims of a key, and stores <paramref name="claim"/> if there is one.</summary>
    public void Start(ClaimRequest request, Claim? claim, Turn turn)
    {
        KeepLinks(turn);
        var radius = standing.ViewOf(turn.Neighbours).Range.Radius;
        var known = _wholeNetwork?.Until > turn.Now ? _wholeNetwork?.Keepers : null;
        var search = new ClaimSearch(request, claim, known is null ? radius : 0, turn.Now)
        {
            AcceptsMemory = settings.IsInMemory || request.Caller == ClaimCaller.Discovery,
            KnownKeepers = Math.Max(settings.NetworkSize, turn.Neighbours.IsLeaf ? 0 : standing.CountKeepers(turn)),
            HasSkippedLookup = known is not null,
        };
        if (known is null)
        {
            LookUp(search, ClaimResult.MaxKeepers, turn);
            return;
        }

        Add(search);
        search.MissedByLookup = 0;
        search.WholeNetwork = known;
        AskKeepers(search, known, turn);
        Continue(search, turn);
    }

    /// <summary>Stores a record at the keepers that have answered an earlier search, and have said that they know records.</summary>
    public void Write(Claim record, ClaimSearch earlier, Turn turn)
    {
        var search = new ClaimSearch(earlier.Request, record, radius: 0, turn.Now)
        {
            AcceptsMemory = earlier.AcceptsMemory,
            KnownKeepers = earlier.KnownKeepers,
            MissedByLookup = earlier.MissedByLookup,
            PeersQueried = earlier.PeersQueried,
            WholeNetwork = earlier.WholeNetwork,
            HasSkippedLookup = true,
        };
        Add(search);
        search.ExpectResponsesFrom(earlier.Keepers, turn.Now);
        var request = search.Range.Request;
        foreach (var id in earlier.Keepers)
        {
            var response = earlier.ResponseOf(id);
            if (response?.Has(KeeperState.Compares) != true)
                search.EndResponse(id, response);
            else if (id == self.Id)
                AskOwnKeeper(search, turn);
            else
                turn.Send(response.Keeper, request);
        }

        Continue(search, turn);
    }

    public void OnNeighboursChanged() => _wholeNetwork = null;

    /// <summary>Handles a keeper's response. Returns false if a claim in it is forged or has another key.</summary>
    public bool OnKeptClaims(Contact from, KeptClaimsFrame reply, Turn turn)
    {
        if (SearchOf(reply.Request) is not { } search || !search.TryBeginResponse(from.Id))
        {
            _counters.UnmatchedReplies++;
            return true;
        }

        var request = search.Request;
        var date = dateOf(turn.Now);
        var clockSkew = reply.Claims.Select(claim => date - claim.Until).Append(TimeSpan.Zero).Max();
        var current = reply.Claims.Where(claim => claim.Until > date).ToLookup(request.Knows);
        Claim[] unknown = [.. current[false]];
        if (!Array.TrueForAll(unknown, claim => checks.IsGenuine(claim, search.Key)))
        {
            OnResponse(null, turn);
            return false;
        }

        search.ClockSkew = Durations.Longer(search.ClockSkew, clockSkew);
        search.KnownKeepers = Math.Max(search.KnownKeepers, reply.KnownKeepers);
        if (request.NeedsValidator)
            checks.Filter(unknown, OnJudged, turn);
        else
            OnJudged(unknown, turn);

        return true;

        void OnJudged(Claim[]? accepted, Turn later)
        {
            Array.ForEach(accepted ?? [], request.Learn);
            var response = new KeeperResponse(from, reply.Outcome, reply.State, accepted is null ? null : [.. current[true], .. accepted])
            {
                IsInThisProcess = from.Id == self.Id || from.Address == Contact.InProcessAddress
                    || IsInThisProcess?.Invoke(from.Id) == true,
                IsDoubtful = clockSkew > ConflictAnnouncer.MaxClockSkew
                    || request.IsDoubtful(reply, rejected: unknown.Length - (accepted ?? unknown).Length, date),
            };
            OnResponse(response, later);
        }

        void OnResponse(KeeperResponse? response, Turn later)
        {
            search.EndResponse(from.Id, response);
            Continue(search, later);
        }
    }

    protected override void OnPeersFound(ClaimSearch search, LookupResult lookup, Turn turn)
    {
        search.PeersQueried = Math.Max(search.PeersQueried, lookup.Queries - lookup.RetriedQueries);
        Contact[] closest = [.. lookup.Closest];
        var missed = lookup.Unanswered.Count;
        search.MissedByLookup = lookup.Exhausted ? Math.Max(1, missed) : missed;
        search.WholeNetwork = search.MissedByLookup == 0 && closest.Length < ClaimResult.MaxKeepers - 1 ? closest : null;
        AskKeepers(search, closest, turn);
    }

    protected override void OnEnded(ClaimSearch search, Turn turn)
    {
        var tally = search.Tally();
        RememberNetwork(search, tally, turn);
        Ended?.Invoke(search, tally, turn);
    }

    /// <summary>A keeper that has met a newcomer counts one more. One that was missing and returns is found by the next lookup.</summary>
    private void RememberNetwork(ClaimSearch search, ClaimTally tally, Turn turn)
    {
        if (search.WholeNetwork is not { } keepers || !search.HaveAllResponded)
            _wholeNetwork = null;
        else if (!search.HasSkippedLookup)
            _wholeNetwork = (keepers, search.KnownKeepers, turn.Now + WholeNetworkLifetime);
        else if (_wholeNetwork is not { } known || known.Known != search.KnownKeepers)
            _wholeNetwork = null;
        else if (tally.Silent == 0)
            _wholeNetwork = known with { Until = turn.Now + WholeNetworkLifetime };
    }

    /// <summary>Chooses the keepers among the peers that can keep claims, and asks those that the lookup has not asked.</summary>
    private void AskKeepers(ClaimSearch search, Contact[] closest, Turn turn)
    {
        var range = standing.ViewOf(turn.Neighbours).Range;
        var radius = search.IsForWrite ? range.Radius : range.SearchRadius;
        var closer = closest.Count(contact => search.Key.CompareDistance(contact.Id, self.Id) < 0);
        var isKeeper = !turn.Neighbours.IsLeaf && self.IsDialable && IsKeeper(self.Id, closer);

        // The list lacks this peer. If this peer is a keeper, each farther contact has one more keeper ahead of it.
        Contact[] keepers = [.. closest.Where((contact, index) => IsKeeper(contact.Id, index + (isKeeper && index >= closer ? 1 : 0)))];
        search.ExpectResponsesFrom([.. keepers.Select(contact => contact.Id), .. isKeeper ? [self.Id] : (PeerId[])[]], turn.Now);
        var lookupRange = search.Range;
        foreach (var keeper in keepers)
        {
            if (search.PendingKeepers.Contains(keeper.Id) && !lookupRange.Contains(keeper.Id, search.Key))
                turn.Send(keeper, lookupRange.Request);
        }

        if (isKeeper)
            AskOwnKeeper(search, turn);

        bool IsKeeper(in PeerId peer, int closer) => closer < ClaimResult.MaxKeepers || search.Key.DistanceTo(peer).Prefix < radius;
    }

    /// <summary>A leaf closes its links to other keepers at each heartbeat, and behind NAT their responses would then be lost.</summary>
    private void KeepLinks(Turn turn)
    {
        if (!turn.Neighbours.IsLeaf || _linksStayUntil > turn.Now + LinkTime)
            return;

        _linksStayUntil = turn.Now + (2 * LinkTime);
        turn.Signal(new LinksInUse(_linksStayUntil));
    }

    private void AskOwnKeeper(ClaimSearch search, Turn turn)
    {
        var source = SourceId.Of(self, turn.Neighbours);
        responder.Respond(
            self.Id, source, search.LookupNumber, search.Key, search.Claim, (own, later) => OnKeptClaims(self, own, later), turn);
    }
}
