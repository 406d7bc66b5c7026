using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Fetches missing claims from the keepers whose digests list them. It requests a few keys at a time, because all responses at once would
/// overflow a link. If a keeper does not respond, its whole list is dropped, so that it cannot delay other keepers. Their digests list the
/// dropped keys too, now or later.
/// </summary>
/// <param name="store">This peer's claims.</param>
/// <param name="counters">The peer's counters.</param>
internal sealed class ClaimFetcher(ClaimStore store, PeerCounters counters)
{
    /// <summary>The maximum number of requests in flight to one keeper.</summary>
    public const int MaxInFlight = 8;

    /// <summary>The request number of all fetches. The application's searches never use it.</summary>
    public const ulong RequestNumber = ulong.MaxValue;

    /// <summary>The maximum number of keys that wait to be fetched from one keeper.</summary>
    public const int MaxKeys = 8 * ClaimDigestFrame.MaxKeys;

    private const int MaxKeepers = 64;
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);
    private readonly Dictionary<PeerId, KeeperBacklog> _keepers = [];
    private readonly Dictionary<PeerId, (PeerId LastKey, bool LackedNothing)> _latestDigests = [];

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_keepers.Values, keeper => keeper.Deadline);

    public bool IsIdle => _keepers.Count == 0;

    /// <summary>The longest backlog. Keepers list much the same keys, so their sum would say too much.</summary>
    public int Lacking => _keepers.Values.Select(keeper => keeper.Keys.Count + keeper.InFlight).DefaultIfEmpty().Max();

    /// <summary>Whether a keeper's latest digest ended with a key, and listed nothing that this peer lacked.</summary>
    public bool HasAllOfDigest(in PeerId keeper, in PeerId lastKey) => _latestDigests.GetValueOrDefault(keeper) == (lastKey, true);

    /// <summary>Requests the missing claims that a keeper's digest lists.</summary>
    public void OnDigest(Contact from, ClaimDigestFrame digest, Turn turn)
    {
        // A draining keeper repeats its digest until this peer has everything.
        var lastKey = digest.Keys[^1].Key;
        if (_keepers.ContainsKey(from.Id) && _latestDigests.GetValueOrDefault(from.Id) == (lastKey, false))
            return;

        if (_latestDigests.Count >= MaxKeepers && !_latestDigests.ContainsKey(from.Id))
            _latestDigests.Clear();
        _latestDigests[from.Id] = (lastKey, !digest.Keys.Any(entry => store.Lacks(entry.Key, entry.Tag)));

        if (!_keepers.TryGetValue(from.Id, out var keeper))
        {
            if (_keepers.Count >= MaxKeepers)
            {
                counters.ClaimDigestsDropped++;
                return;
            }

            keeper = new KeeperBacklog(from);
            _keepers.Add(from.Id, keeper);
        }

        var isTruncated = false;
        foreach (var (key, tag) in digest.Keys)
        {
            if (!store.Lacks(key, tag))
                continue;

            if (keeper.Keys.Count < MaxKeys)
                keeper.Keys.Enqueue((key, tag));
            else
                isTruncated = true;
        }

        if (isTruncated)
            counters.ClaimDigestsDropped++;

        SendRequests(keeper, turn);
    }

    /// <summary>Handles a keeper's response. Returns false if no request to the keeper is pending.</summary>
    public bool OnResponse(in PeerId from, Turn turn)
    {
        if (!_keepers.TryGetValue(from, out var keeper))
            return false;

        keeper.InFlight--;
        SendRequests(keeper, turn);
        return true;
    }

    /// <summary>Stops fetching from a keeper that is unreachable or has sent a forged claim.</summary>
    public void GiveUp(in PeerId keeper)
    {
        if (_keepers.Remove(keeper))
            counters.ClaimDigestsDropped++;
    }

    /// <summary>Stops fetching from keepers that have timed out, and returns them.</summary>
    public Contact[] Advance(Instant now)
    {
        if (NextDeadline > now)
            return [];

        Contact[] silent = [.. _keepers.Values.Where(keeper => keeper.Deadline <= now).Select(keeper => keeper.Contact)];
        foreach (var keeper in silent)
            GiveUp(keeper.Id);

        return silent;
    }

    private void SendRequests(KeeperBacklog keeper, Turn turn)
    {
        keeper.Deadline = turn.Now + ResponseTimeout;
        while (keeper.InFlight < MaxInFlight && keeper.Keys.TryDequeue(out var next))
        {
            // Another keeper may have sent the claim meanwhile.
            if (!store.Lacks(next.Key, next.Tag))
                continue;

            keeper.InFlight++;
            turn.Send(keeper.Contact, new FindClaimsFrame(RequestNumber, next.Key));
        }

        if (keeper.InFlight == 0)
            _keepers.Remove(keeper.Contact.Id);
    }

    private sealed class KeeperBacklog(Contact contact)
    {
        public Contact Contact { get; } = contact;

        public Queue<(PeerId Key, ClaimTag Tag)> Keys { get; } = [];

        public int InFlight { get; set; }

        public Instant Deadline { get; set; }
    }
}
