using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Hands the claims of a draining peer to the closest keepers that stay. It sends each a digest and a query about it, and repeats both
/// until the keeper says that it lacks nothing. If a keeper drains too, or does not respond, a further round goes to the next closest.
/// </summary>
internal sealed class ClaimHandOver(ClaimStore store, KeeperRounds rounds)
{
    /// <summary>The request number of the queries. The application's searches never use it.</summary>
    public const ulong RequestNumber = ulong.MaxValue - 1;

    private const int SuccessorsPerKey = 2;
    private const int KeysPerDigest = 256;

    /// <summary>A keeper that still lacks claims after this many tries refuses them, as it does beyond an author's limit.</summary>
    private const int MaxTries = 100;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<PeerId, Successor> _round = [];
    private readonly HashSet<PeerId> _excluded = [];
    private bool _needsRound = true;

    /// <summary>Whether some keeper has yet to refuse.</summary>
    public bool HasSuccessors { get; private set; } = true;

    /// <summary>The number of keys that some of their new keepers may lack.</summary>
    public int Missing => _round.Count == 0 ? store.Count : CountKeys(_round.Values.SelectMany(each => each.Keys.Skip(each.Confirmed)));

    public int LastCopies => Math.Max(0, store.Count - CountKeys(_round.Values.SelectMany(each => each.Keys.Take(each.Confirmed))));

    /// <summary>A response does not name its digest, so a new round waits until none is outstanding.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_round.Values, successor => successor.Deadline) is var next
        && next == Instant.Never && _needsRound ? Instant.Zero : next;

    /// <summary>A new neighbour may be the first that stays.</summary>
    public void OnNeighboursChanged() => _needsRound |= !HasSuccessors;

    public void OnResponse(in PeerId from, ClaimOutcome outcome, Instant now)
    {
        if (!_round.TryGetValue(from, out var successor) || !successor.IsAsked)
            return;

        successor.IsAsked = false;
        if (outcome == ClaimOutcome.Kept)
        {
            successor.Confirmed += successor.NextKeys.Count;
            successor.Tries = 0;
            successor.Deadline = successor.Confirmed < successor.Keys.Count ? now : Instant.Never;
        }
        else if (outcome == ClaimOutcome.Busy && ++successor.Tries < MaxTries)
        {
            successor.Deadline = now + RetryInterval;
        }
        else
        {
            successor.Deadline = Instant.Never;
            _excluded.Add(from);
            _needsRound = true;
        }
    }

    public void OnUnreachable(in PeerId keeper, Instant now) => OnResponse(keeper, ClaimOutcome.Full, now);

    public void Advance(Turn turn)
    {
        if (_needsRound && _round.Values.All(successor => successor.Deadline == Instant.Never))
            BeginRound(turn);

        foreach (var successor in _round.Values.Where(each => each.Deadline <= turn.Now))
        {
            if (successor.IsAsked)
                OnUnreachable(successor.Contact.Id, turn.Now);
            else
                Ask(successor, turn);
        }
    }

    private static int CountKeys(IEnumerable<(PeerId Key, ClaimTag Tag)> entries) => entries.DistinctBy(entry => entry.Key).Count();

    private void BeginRound(Turn turn)
    {
        Contact[] candidates = [.. rounds.NearbyKeepers(turn.Neighbours).Where(contact => !_excluded.Contains(contact.Id))];
        HasSuccessors = candidates is not [];
        _needsRound = false;
        _round.Clear();
        foreach (var (key, kept) in store.All)
        {
            foreach (var contact in candidates.OrderBy(each => key.DistanceTo(each.Id)).Take(SuccessorsPerKey))
                (_round.GetValueOrDefault(contact.Id) ?? (_round[contact.Id] = new Successor(contact))).Keys.Add((key, kept.Tag));
        }
    }

    private void Ask(Successor successor, Turn turn)
    {
        successor.IsAsked = true;
        successor.Deadline = turn.Now + ResponseTimeout;
        rounds.SendDigest(successor.Contact, successor.NextKeys, turn.Output);
        turn.Send(successor.Contact, new FindClaimsFrame(RequestNumber, successor.NextKeys[^1].Key));
    }

    /// <summary>A keeper in the present round.</summary>
    private sealed class Successor(Contact contact)
    {
        public Contact Contact => contact;

        public List<(PeerId Key, ClaimTag Tag)> Keys { get; } = [];

        /// <summary>How many of the keys it has, from the first.</summary>
        public int Confirmed { get; set; }

        public List<(PeerId Key, ClaimTag Tag)> NextKeys => Keys.GetRange(Confirmed, Math.Min(KeysPerDigest, Keys.Count - Confirmed));

        public int Tries { get; set; }

        public bool IsAsked { get; set; }

        /// <summary>When it is asked next, or its response is overdue; never once its part of the round has ended.</summary>
        public Instant Deadline { get; set; }
    }
}
