using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Records;

/// <summary>
/// Finds the supernodes of a leaf through its <see cref="LocateRecord"/>. Every received record is verified. If an honest peer could not
/// have stored a record, the link to its sender is closed.
/// </summary>
internal sealed class LeafLocator : KeeperSearches<LocateSearch>
{
    /// <summary>The maximum number of leaves that wait for a search, because too many are running.</summary>
    public const int MaxWaiting = 1024;

    private readonly PeerSettings _settings;
    private readonly RecordStore _store;
    private readonly PeerCounters _counters;
    private readonly Action<LocateResult, Turn> _onLocated;
    private readonly LocatedLeaves _located = new();

    // Each with the numbers of the application's requests, oldest first. Allocated on first use.
    private OrderedDictionary<PeerId, List<uint>>? _waiting;

    public LeafLocator(
        PeerSettings settings, RecordStore store, LookupStarter lookups, PeerCounters counters, Action<LocateResult, Turn> onLocated)
        : base(lookups, LookupPurpose.Locate)
    {
        _settings = settings;
        _store = store;
        _counters = counters;
        _onLocated = onLocated;
    }

    /// <summary>Verifies the contacts in records, or null if peers do not sign anything.</summary>
    public ContactVerifier? Verifier { get; init; }

    /// <summary>
    /// Returns the cached or stored supernodes of a leaf. The list is empty if a recent search found nothing, and null if a search is
    /// needed.
    /// </summary>
    public IReadOnlyList<Contact>? KnownSupernodesOf(in PeerId leaf, Instant now)
    {
        var located = _located.Find(leaf, now);
        return StoredRecord(leaf, now) is { } stored && !(stored.Record.Sequence < located?.Sequence)
            ? stored.Located.Supernodes
            : located?.Supernodes;
    }

    /// <summary>Starts a search for a leaf, or joins a running one. The result goes to <c>onLocated</c> later.</summary>
    /// <returns>False if too many searches are running and waiting.</returns>
    public bool Search(in PeerId leaf, Turn turn)
    {
        if (_waiting?.Count >= MaxWaiting && !_waiting.ContainsKey(leaf) && RunningFor(leaf) is null)
        {
            _counters.LocatesRefused++;
            return false;
        }

        BeginOrWait(leaf, turn);
        return true;
    }

    /// <summary>Searches for a leaf on behalf of the application. A <see cref="LocateCompleted"/> signal follows in any case.</summary>
    public void Search(in PeerId leaf, uint number, Turn turn)
    {
        // Requests for one leaf share a search, so the limit on searches does not bound the waiting requests.
        var requests = Running.Sum(search => search.RequestNumbers.Count) + (_waiting?.Values.Sum(numbers => numbers.Count) ?? 0);
        if (requests < MaxSearches)
        {
            BeginOrWait(leaf, turn).Add(number);
            return;
        }

        _counters.LocatesRefused++;
        turn.Signal(new LocateCompleted(number, new LocateResult(leaf, Supernodes: [], Queries: 0, Rounds: 0)));
    }

    /// <summary>Processes a response from a peer that may store the record.</summary>
    /// <returns>False if the response is invalid, which is the sender's fault.</returns>
    public bool OnFindReply(Contact from, FindRecordReplyFrame reply, Turn turn)
    {
        if (SearchOf(reply.Request) is not { } search || !search.PendingKeepers.Remove(from.Id))
        {
            _counters.UnmatchedReplies++;
            return true;
        }

        search.OnContacts(from, reply.Closest);
        var isValid = reply.Record is not { } record || Consider(search, record, turn.Now);
        Continue(search, turn);
        return isValid;
    }

    protected override void OnPeersFound(LocateSearch search, LookupResult lookup, Turn turn) => search.OnPeersFound(lookup);

    protected override void OnEnded(LocateSearch search, Turn turn)
    {
        var result = search.Result;
        _located.Set(result, search.Record, turn.Now);

        // Before the receiver of the result can take the free place.
        BeginNextWaiting(turn);
        _onLocated(result, turn);
        foreach (var request in search.RequestNumbers)
            turn.Signal(new LocateCompleted(request, result));
    }

    private LocateSearch? RunningFor(PeerId leaf) => Running.FirstOrDefault(search => search.Key == leaf);

    /// <summary>Returns the numbers of the application's requests that end with the search for a leaf.</summary>
    private List<uint> BeginOrWait(PeerId leaf, Turn turn)
    {
        if (RunningFor(leaf) is { } running)
            return running.RequestNumbers;
        if (Count < MaxSearches)
            return Begin(leaf, turn).RequestNumbers;

        (_waiting ??= []).TryAdd(leaf, []);
        return _waiting[leaf];
    }

    private void BeginNextWaiting(Turn turn)
    {
        if (_waiting is not { Count: > 0 })
            return;

        var (leaf, numbers) = _waiting.GetAt(0);
        _waiting.RemoveAt(0);
        Begin(leaf, turn).RequestNumbers.AddRange(numbers);
    }

    private LocateSearch Begin(PeerId leaf, Turn turn)
    {
        _counters.Locates++;
        var begun = new LocateSearch(leaf, turn.Now);
        if (StoredRecord(leaf, turn.Now) is { } stored)
            begun.AdoptRecord(stored.Record, stored.Located);

        LookUp(begun, LocateReplicas.LookupWidth, turn);
        return begun;
    }

    /// <summary>Adopts a valid record that is better than the search's own. Returns false only if the sender is at fault.</summary>
    private bool Consider(LocateSearch search, SignedRecord record, Instant now)
    {
        if (record.Key != search.Key || record.Kind != RecordKind.Locate)
            return Reject(isFault: true);
        if (!search.IsBetter(record))
            return true;

        switch (record.Verify())
        {
            case RecordVerdict.Valid:
            case RecordVerdict.Unsigned when _settings.Records.AcceptsUnsigned:
                if (!TryRead(record, now, out var located))
                    return Reject(isFault: false);

                search.AdoptRecord(record, located);
                return true;
            case RecordVerdict.Unsigned:
                return Reject(isFault: false);
            default:
                return Reject(isFault: true);
        }
    }

    /// <summary>Counts a rejected record. Returns whether the response is still valid, which it is unless its sender is at fault.</summary>
    private bool Reject(bool isFault)
    {
        _counters.RecordsRejected++;
        return !isFault;
    }

    private (SignedRecord Record, LocateRecord Located)? StoredRecord(in PeerId leaf, Instant now) =>
        _store.Find(leaf, RecordKind.Locate, now) is { } record && TryRead(record, now, out var located) ? (record, located) : null;

    /// <summary>
    /// Reads a record. The leaf chooses its supernodes, but their addresses count only if the supernodes have signed them.
    /// </summary>
    private bool TryRead(SignedRecord record, Instant now, [NotNullWhen(true)] out LocateRecord? located) =>
        LocateRecord.TryRead(record, out located)
        && (Verifier is null || Verifier.Filter(record.Key, located.Supernodes, now)?.Count == located.Supernodes.Count);
}
