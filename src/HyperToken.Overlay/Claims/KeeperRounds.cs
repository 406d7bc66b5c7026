using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Anti-entropy between keepers, so that claims outlive their authors and first keepers, and conflicts are found after a partition. In each
/// round, a keeper sends one neighbour a digest of the keys that both should keep. The neighbour fetches the claims that it lacks.
/// <list type="bullet">
/// <item><description>A new or reconnected neighbour comes first. It gets only the keys for which this peer is one of the two closest
/// keepers, so that not all keepers list each key.</description></item>
/// <item><description>The other neighbours follow one by one, least recently compared first.</description></item>
/// </list>
/// </summary>
internal sealed class KeeperRounds(PeerId self, PeerCounters counters)
{
    /// <summary>The time between two rounds.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>The interval between digests for newcomers.</summary>
    public static readonly TimeSpan NewcomerInterval = TimeSpan.FromSeconds(1);

    /// <summary>The delay before the routing table is searched for newcomers, because several often join together.</summary>
    private static readonly TimeSpan NewcomerSearchDelay = TimeSpan.FromSeconds(5);

    /// <summary>The number of neighbours to compare with: those closest to this peer that can keep claims.</summary>
    public const int NeighbourCount = 2 * ClaimResult.MaxKeepers;

    private const int KeepersForNewcomers = 2;

    /// <summary>The rounds would take many minutes to replace this many keepers.</summary>
    private const int ManyLost = ClaimResult.MaxKeepers / 2;

    /// <summary>When each neighbour was last compared with, and its contact's sequence number then, which a restart raises.</summary>
    private readonly Dictionary<PeerId, (Instant At, ulong Sequence)> _compared = [];
    private TokenBucket _requestedDigests = new(burst: ClaimResult.MaxKeepers, NewcomerInterval);
    private Instant _roundAt = Instant.Never;
    private int _lostSinceRound;
    private NeighbourSnapshot? _table;
    private Contact[] _nearby = [];
    private KeeperRange _range = KeeperRange.None;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Call this after the neighbours have changed or a claim was stored.</summary>
    public void ScheduleNewcomerSearch(Instant now)
    {
        if (_roundAt == Instant.Never)
            _roundAt = now + Interval;

        NextDeadline = Instant.Min(NextDeadline, now + NewcomerSearchDelay);
    }

    /// <summary>Treats a peer that has restarted since its last digest as a newcomer, because it may have lost its claims.</summary>
    public void OnLinkOpened(Contact peer, Instant now)
    {
        if (!_compared.TryGetValue(peer.Id, out var last) || last.Sequence >= peer.Sequence)
            return;

        _compared.Remove(peer.Id);
        ScheduleNewcomerSearch(now);
    }

    /// <inheritdoc cref="ClaimSettings.UsesKeeperRange"/>
    public bool UsesKeeperRange { get; init; } = true;

    /// <summary>Returns the range around each key in which this peer expects the keepers.</summary>
    public KeeperRange RangeIn(PeerNeighbours neighbours)
    {
        Refresh(neighbours.Table);
        return _range;
    }

    /// <inheritdoc cref="KeeperRange.RankOf"/>
    public int RankFor(in PeerId key, PeerNeighbours neighbours) =>
        RangeIn(neighbours).RankOf(key, self, CountCloser(key, self, NearbyKeepers(neighbours), int.MaxValue));

    /// <summary>Sends the digests that are due.</summary>
    public void Advance(ClaimStore store, Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        // A leaf has no neighbours to compare with. Other keepers hold the same claims.
        if (store.Count == 0 || turn.Neighbours.IsLeaf)
        {
            _roundAt = Instant.Never;
            NextDeadline = Instant.Never;
            return;
        }

        var nearby = NearbyKeepers(turn.Neighbours);
        var range = RangeIn(turn.Neighbours);
        ForgetLostNeighbours(nearby);

        NextDeadline = _roundAt;
        foreach (var newcomer in nearby.Where(contact => !_compared.ContainsKey(contact.Id)))
        {
            _compared[newcomer.Id] = (turn.Now, newcomer.Sequence);
            if (SendDigest(newcomer, key => IsAmongClosest(key, newcomer, nearby, range), store, nearby, range, turn.Output))
            {
                NextDeadline = turn.Now + NewcomerInterval;
                return;
            }
        }

        if (_roundAt > turn.Now)
            return;

        NextDeadline = _roundAt = turn.Now + Interval;
        _lostSinceRound = 0;
        if (nearby.MinBy(contact => _compared[contact.Id].At.Micros) is { } next)
        {
            _compared[next.Id] = (turn.Now, next.Sequence);
            SendDigest(next, static _ => true, store, nearby, range, turn.Output);
        }
    }

    /// <summary>Lists all shared keys for a peer that catches up. A digest costs a pass over the store, so requests are limited.</summary>
    public void OnDigestRequested(Contact from, ClaimStore store, Turn turn)
    {
        if (store.Count > 0 && _requestedDigests.TryTake(turn.Now))
            SendDigest(from, static _ => true, store, NearbyKeepers(turn.Neighbours), RangeIn(turn.Neighbours), turn.Output);
    }

    public void SendDigest(Contact to, List<(PeerId Key, ClaimTag Tag)> keys, IPeerOutput output)
    {
        foreach (var part in keys.Chunk(ClaimDigestFrame.MaxKeys))
        {
            counters.ClaimDigestsSent++;
            output.Send(to, new ClaimDigestFrame(part));
        }
    }

    /// <summary>Returns the contacts that are closest to this peer and can keep claims, closest first.</summary>
    public Contact[] NearbyKeepers(PeerNeighbours neighbours)
    {
        Refresh(neighbours.Table);
        return _nearby;
    }

    /// <summary>Returns the nearby keepers that <see cref="NearbyKeepers"/> leaves out, because their last exchange failed.</summary>
    public IEnumerable<Contact> SuspectKeepers(PeerNeighbours neighbours) => neighbours.Table.Closest(self, NeighbourCount)
        .Where(contact => contact.Plans.HasFlag(PlanSet.Claims) && !neighbours.Table.Trusts(contact.Id));

    /// <summary>Counts the keepers of a small network, including this peer, if any is a suspect. Otherwise it returns 0.</summary>
    public int CountKeepersIfAnyIsSuspect(PeerNeighbours neighbours)
    {
        var trusted = 1 + NearbyKeepers(neighbours).Length;
        var suspects = trusted < ClaimResult.MaxKeepers ? SuspectKeepers(neighbours).Count() : 0;
        return suspects == 0 ? 0 : Math.Min(trusted + suspects, ClaimResult.MaxKeepers);
    }

    /// <summary>
    /// When many keepers crash or become leaves, known neighbours take their places. All neighbours then count as newcomers again.
    /// </summary>
    private void ForgetLostNeighbours(Contact[] nearby)
    {
        foreach (var lost in _compared.Keys.Except(nearby.Select(contact => contact.Id)).ToArray())
        {
            _compared.Remove(lost);
            _lostSinceRound++;
        }

        if (_lostSinceRound < ManyLost)
            return;

        _compared.Clear();
        _lostSinceRound = 0;
    }

    private void Refresh(NeighbourSnapshot table)
    {
        if (ReferenceEquals(_table, table))
            return;

        // Peers of version 0.1 keep no claims, so select the neighbours from a larger set of contacts.
        _table = table;
        var closest = table.Closest(self, KeeperRange.CandidateCount, skipSuspects: true);
        _nearby = [.. closest.Where(contact => contact.Plans.HasFlag(PlanSet.Claims)).Take(NeighbourCount)];
        _range = UsesKeeperRange ? KeeperRange.Of(self, closest) : KeeperRange.None;
    }

    /// <summary>Sends a digest of the keys that both this peer and the contact should keep. Returns false if there are none.</summary>
    private bool SendDigest(
        Contact to, Func<PeerId, bool> isWanted, ClaimStore store, Contact[] nearby, KeeperRange range, IPeerOutput output)
    {
        var shared = new List<(PeerId Key, ClaimTag Tag)>(store.Count);
        foreach (var (key, kept) in store.All)
        {
            if (IsKeeper(to, key, nearby, range) && isWanted(key))
                shared.Add((key, kept.Tag));
        }

        SendDigest(to, shared, output);
        return shared.Count > 0;
    }

    /// <summary>Whether this peer is one of a key's closest keepers, which list the key for newcomers.</summary>
    private bool IsAmongClosest(in PeerId key, Contact newcomer, Contact[] nearby, KeeperRange range)
    {
        // Two closer contacts rule this peer out, so counting stops there, unless its distance suggests that it is among the closest.
        // Then RankOf needs the exact count, to detect hostile ids that crowd around the key.
        var isExpectedAmongClosest = range.ExpectedCloser(key, self) < KeepersForNewcomers;
        var closer = CountCloser(key, self, nearby, isExpectedAmongClosest ? int.MaxValue : KeepersForNewcomers, except: newcomer);
        return range.RankOf(key, self, closer) < KeepersForNewcomers;
    }

    private bool IsKeeper(Contact contact, in PeerId key, Contact[] nearby, KeeperRange range) =>
        range.Contains(key, contact.Id)
        || CountCloser(key, contact.Id, nearby, ClaimResult.MaxKeepers) + (key.CompareDistance(self, contact.Id) < 0 ? 1 : 0)
            < ClaimResult.MaxKeepers;

    /// <summary>Counts the contacts that are closer to a key than a peer, up to a limit.</summary>
    private static int CountCloser(in PeerId key, in PeerId peer, Contact[] nearby, int limit, Contact? except = null)
    {
        var closer = 0;
        for (var i = 0; i < nearby.Length && closer < limit; i++)
        {
            if (nearby[i] != except && key.CompareDistance(nearby[i].Id, peer) < 0)
                closer++;
        }

        return closer;
    }
}
