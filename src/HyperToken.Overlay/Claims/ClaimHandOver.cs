using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Hands the claims of a draining peer to the closest keepers that stay. It sends each a digest and a query about it, and repeats both
/// until the keeper says that it lacks nothing. If a keeper drains too, or does not respond, a further round goes to the next closest.
/// When nobody else is left, it goes to the silent keepers again.
/// </summary>
internal sealed class ClaimHandOver(ClaimStore store, KeeperRounds rounds)
{
    /// <summary>The request number of the queries. The application's searches never use it.</summary>
    public const ulong RequestNumber = ulong.MaxValue - 1;

    /// <summary>The lowest request number of the probes, which ask whether a silent keeper is back.</summary>
    private const ulong FirstProbeNumber = 1UL << 62;

    private const int SuccessorsPerKey = 2;
    private const int KeysPerDigest = 256;

    /// <summary>A keeper that still lacks claims after this many tries refuses them, as it does beyond an author's limit.</summary>
    private const int MaxTries = 100;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<PeerId, Successor> _round = [];
    private readonly KeeperSilence _silence = new();

    /// <summary>The keepers that have refused, or have left.</summary>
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

    public static bool IsProbe(ulong request) => request is >= FirstProbeNumber and < 2 * FirstProbeNumber;

    /// <summary>Adds to a holding which of the successors are silent.</summary>
    public Holding Explain(Holding holding) => _silence.Explain(holding, _round.Keys);

    /// <summary>Gives a keeper that is back in the routing table another try, because it may have restarted.</summary>
    public void OnContactAdded(in PeerId keeper) => _excluded.Remove(keeper);

    /// <summary>A new neighbour may be the first that stays.</summary>
    public void OnNeighboursChanged() => _needsRound |= !HasSuccessors;

    public void OnResponse(in PeerId from, ClaimOutcome outcome, Instant now)
    {
        if (!_round.TryGetValue(from, out var successor) || !successor.IsAsked || ProbeNumberOf(from) is not null)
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
            Exclude(successor);
        }
    }

    /// <summary>Goes on with a keeper that was silent. Its late responses about earlier digests have all come before this one.</summary>
    public void OnProbeAnswered(in PeerId from, ulong request, Instant now)
    {
        if (ProbeNumberOf(from) != request)
            return;

        _silence.Forget(from);
        if (_round.TryGetValue(from, out var successor))
        {
            successor.IsAsked = false;
            successor.Deadline = now;
        }
    }

    public void OnUnreachable(in PeerId keeper, Instant now)
    {
        if (_round.TryGetValue(keeper, out var successor) && successor.IsAsked && !_silence.IsStalled(keeper, now))
            Exclude(successor);
    }

    public void Advance(Turn turn)
    {
        if (_needsRound && _round.Values.All(successor => successor.Deadline == Instant.Never))
            BeginRound(turn);

        foreach (var successor in _round.Values.Where(each => each.Deadline <= turn.Now))
        {
            if (!successor.IsAsked)
                Ask(successor, turn);
            else if (_silence.OnTimeout(successor.Contact, turn.Now))
                EndRoundOf(successor);
            else
                Exclude(successor);
        }
    }

    private static int CountKeys(IEnumerable<(PeerId Key, ClaimTag Tag)> entries) => entries.DistinctBy(entry => entry.Key).Count();

    /// <summary>Returns null unless a keeper is silent. Each silence has its own number, so no earlier probe can end it.</summary>
    private ulong? ProbeNumberOf(in PeerId keeper) => _silence.Since(keeper) is { } since ? FirstProbeNumber + (ulong)since.Micros : null;

    private bool MayRespond(Contact keeper) => !_excluded.Contains(keeper.Id) && _silence.Since(keeper.Id) is null;

    private void Exclude(Successor successor)
    {
        _excluded.Add(successor.Contact.Id);
        _silence.Forget(successor.Contact.Id);
        EndRoundOf(successor);
    }

    private void EndRoundOf(Successor successor)
    {
        successor.IsAsked = false;
        successor.Deadline = Instant.Never;
        _needsRound = true;
    }

    private void BeginRound(Turn turn)
    {
        Contact[] candidates = [.. rounds.NearbyKeepers(turn.Neighbours).Where(MayRespond)];
        var successorsPerKey = SuccessorsPerKey;
        if (candidates is [])
        {
            foreach (var suspect in rounds.SuspectKeepers(turn.Neighbours).Where(MayRespond))
                _silence.OnTimeout(suspect, turn.Now);

            // Any of them may be the first to come back.
            candidates = [.. _silence.Contacts];
            successorsPerKey = candidates.Length;
        }

        HasSuccessors = candidates is not [];
        _needsRound = false;
        _round.Clear();
        foreach (var (key, kept) in store.All)
        {
            foreach (var contact in candidates.OrderBy(each => key.DistanceTo(each.Id)).Take(successorsPerKey))
                (_round.GetValueOrDefault(contact.Id) ?? (_round[contact.Id] = new Successor(contact))).Keys.Add((key, kept.Tag));
        }
    }

    private void Ask(Successor successor, Turn turn)
    {
        successor.IsAsked = true;
        successor.Deadline = turn.Now + ResponseTimeout;
        if (ProbeNumberOf(successor.Contact.Id) is { } probe)
        {
            turn.Send(successor.Contact, new FindClaimsFrame(probe, successor.NextKeys[^1].Key));
            return;
        }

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
