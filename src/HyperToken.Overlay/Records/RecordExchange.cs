using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Records;

/// <summary>
/// A peer's feature for records (see <see cref="SignedRecord"/>). It stores the records of other peers, publishes its own record while the
/// peer is a leaf, and uses records to find leaves.
/// </summary>
internal sealed class RecordExchange : IPeerFeature
{
    /// <summary>Marks the stores that a keeper passes on. A leaf's own carry a sequence number, which is never 0.</summary>
    private const ulong PassOnRequest = 0;

    /// <summary>Half of the frames that may wait for a link to open. Other keepers pass on further records.</summary>
    private const int MaxForNewKeeper = 128;

    private readonly PeerId _self;
    private readonly PeerSettings _settings;
    private readonly ulong _incarnation;
    private readonly KeyPair? _keys;
    private readonly RandomSource _random;
    private readonly PeerCounters _counters;
    private readonly RecordStore _store;
    private readonly LookupStarter _lookups;
    private readonly Action<LocateResult, Turn> _onLocated;
    private LocatePublisher? _publisher;

    // Allocated on first use: most peers never search for a leaf.
    private LeafLocator? _locator;
    private uint _lastLocate;
    private bool _isLeaf;

    public RecordExchange(
        PeerId self,
        PeerSettings settings,
        ulong incarnation,
        KeyPair? keys,
        RandomSource random,
        LookupStarter lookups,
        PeerCounters counters,
        Action<LocateResult, Turn> onLocated)
    {
        _self = self;
        _settings = settings;
        _incarnation = incarnation;
        _keys = keys;
        _random = random;
        _lookups = lookups;
        _counters = counters;
        _onLocated = onLocated;
        _store = new RecordStore(self, settings.Records, counters);
    }

    /// <summary>Verifies the contacts in records, or null if peers do not sign anything.</summary>
    public ContactVerifier? Verifier { get; init; }

    public LeafLocator Locator => _locator ??= new LeafLocator(_settings, _store, _lookups, _counters, _onLocated) { Verifier = Verifier };

    /// <summary>The number of running searches for leaves.</summary>
    public int Searches => _locator?.Count ?? 0;

    /// <summary>The number of records stored for others.</summary>
    public int RecordCount => _store.Count;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(
        Instant.Min(_store.NextDeadline, _locator?.NextDeadline ?? Instant.Never),
        _publisher?.NextDeadline ?? Instant.Never);

    public bool HasRecordOf(in PeerId leaf, Instant now) => _store.Find(leaf, RecordKind.Locate, now) is not null;

    /// <summary>Searches for a leaf on behalf of the application. A <see cref="LocateCompleted"/> signal follows.</summary>
    /// <returns>The search's number.</returns>
    public uint Locate(in PeerId leaf, Turn turn)
    {
        var number = ++_lastLocate;
        Locator.Search(leaf, number, turn);
        return number;
    }

    /// <inheritdoc cref="LocatePublisher.OnNetworksMerging"/>
    public void OnNetworksMerging(Instant now) => _publisher?.OnNetworksMerging(now);

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is RolePublished role)
            OnRolePublished(role.Snapshot, turn);
        else if (signal is LookupCompleted { Purpose: LookupPurpose.Locate } lookup)
            OnLookupCompleted(lookup, turn);
        else if (signal is ContactAdded added)
            PassOnTo(added.Contact, turn);
        else if (signal is LinkOpened opened && _store.Count > 0 && turn.Neighbours.Table.Contains(opened.Contact.Id))
            PassOnTo(opened.Contact, turn);
    }

    /// <summary>Processes a frame about records.</summary>
    /// <returns>False if it is invalid, which is the sender's fault.</returns>
    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        switch (frame)
        {
            case StoreFrame store:
                turn.Send(from, new StoreReplyFrame(store.Request, Put(store, turn)));
                break;
            case FindRecordFrame find:
                turn.Send(
                    from,
                    new FindRecordReplyFrame(
                        find.Request, _store.Find(find.Key, find.RecordKind, turn.Now), Closest(from, find, turn.Neighbours)));
                break;
            case FindRecordReplyFrame reply when _locator is not null:
                return _locator.OnFindReply(from, reply, turn);
            case StoreReplyFrame { Request: PassOnRequest }:
                break;
            case StoreReplyFrame reply when _publisher is not null:
                _publisher.OnStoreReply(from, reply, turn.Now);
                break;
            default:
                _counters.UnmatchedReplies++;
                break;
        }

        return true;
    }

    /// <summary>Handles a frame that could not be sent. Frames that are not about records are ignored.</summary>
    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (frame is FindRecordFrame find)
            _locator?.OnSendFailed(contact, find.Request, turn);
        else if (frame is StoreFrame store)
            _publisher?.OnSendFailed(contact, store, turn.Now);
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Turn turn)
    {
        _store.Advance(turn.Now);
        _locator?.Advance(turn);
        _publisher?.Advance(turn);
    }

    private void OnLookupCompleted(LookupCompleted lookup, Turn turn)
    {
        var handledByPublisher = _publisher?.OnLookupCompleted(lookup, turn) == true;
        if (!handledByPublisher)
            _locator?.OnLookupCompleted(lookup, turn);
    }

    private void OnRolePublished(RoleSnapshot role, Turn turn)
    {
        if (role.IsLeaf && !_isLeaf)
            PassOnRecords(turn);

        _isLeaf = role.IsLeaf;
        if (role.IsLeaf)
        {
            _publisher ??= new LocatePublisher(_self, _incarnation, _keys, _random, _lookups, _counters)
            {
                TimeToLive = _settings.Records.MaxTimeToLive,
            };
        }

        _publisher?.OnRolePublished(role, turn.Now);
    }

    /// <summary>
    /// Sends each record to the supernodes that searches will ask now that this peer has stepped down. A leaf does not learn that its
    /// keepers have stepped down, so nobody could find it until it renews its record, minutes later.
    /// </summary>
    private void PassOnRecords(Turn turn)
    {
        foreach (var record in _store.All(turn.Now))
        {
            var closest = turn.Neighbours.Table.Closest(record.Key, LocateReplicas.Count + 1, skipSuspects: true);
            foreach (var keeper in closest.Where(contact => contact.Id != record.Key).Take(LocateReplicas.Count))
                turn.Send(keeper, new StoreFrame(PassOnRequest, record));
        }
    }

    /// <summary>
    /// Sends a server that is new, or may have restarted, the records that it should keep. Otherwise a leaf would be lost until its next
    /// renewal once its keepers have restarted one after the other.
    /// </summary>
    private void PassOnTo(Contact server, Turn turn)
    {
        if (_store.Count == 0 || turn.Neighbours.IsLeaf)
            return;

        foreach (var record in _store.FromOwners(turn.Now).Where(IsKeptThere).Take(MaxForNewKeeper))
            turn.Send(server, new StoreFrame(PassOnRequest, record));

        bool IsKeptThere(SignedRecord record)
        {
            var others = turn.Neighbours.Table.Closest(record.Key, LocateReplicas.Count, skipSuspects: true).Select(each => each.Id);
            return record.Key != server.Id
                && others.Append(_self).Count(id => record.Key.CompareDistance(id, server.Id) < 0) < LocateReplicas.Count;
        }
    }

    /// <summary>
    /// Stores a record, unless this peer is a leaf: nobody would look for the record there. Records stored while it was a
    /// supernode stay until they expire.
    /// </summary>
    private StoreOutcome Put(StoreFrame store, Turn turn)
    {
        if (!turn.Neighbours.IsLeaf)
            return _store.Put(store.Record, turn.Now, isFromOwner: store.Request != PassOnRequest);

        _counters.RecordsRefused++;
        return StoreOutcome.Full;
    }

    private IReadOnlyList<Contact> Closest(Contact requester, FindRecordFrame find, PeerNeighbours neighbours)
    {
        IReadOnlyList<Contact> known = neighbours.Role is { IsLeaf: true } leaf
            ? leaf.Supernodes
            : neighbours.Table.Closest(find.Key, _settings.Kademlia.K, skipSuspects: true);
        return [.. known.Where(contact => contact.Id != requester.Id)];
    }
}

/// <summary>The result of a request to store a record. The values are on the wire and never reused.</summary>
internal enum StoreOutcome : byte
{
    /// <summary>The record was stored, and replaced an older one if there was one.</summary>
    Stored = 1,

    /// <summary>The record was stored already, and its time to live starts again.</summary>
    Renewed = 2,

    /// <summary>Rejected: a record with a higher sequence number is stored.</summary>
    Older = 3,

    /// <summary>Rejected: a different record with the same sequence number is stored.</summary>
    Conflict = 4,

    /// <summary>
    /// Rejected: the store is full, and evicting the records whose keys are farther from this peer's id would not make room.
    /// Leaves reject all records this way.
    /// </summary>
    Full = 5,

    /// <summary>Rejected: the record is longer than this peer accepts.</summary>
    TooLarge = 6,

    /// <summary>Rejected: the record's time to live is longer than this peer accepts.</summary>
    TooLongLived = 7,

    /// <summary>Rejected: the record is unsigned, and this peer accepts only signed records or already stores a signed one.</summary>
    Unsigned = 8,

    /// <summary>Rejected: the signature does not match the record and its public key.</summary>
    BadSignature = 9,

    /// <summary>Rejected: the record's id is not the hash of its public key.</summary>
    KeyMismatch = 10,

    /// <summary>Rejected: this version does not know the kind of record.</summary>
    UnknownKind = 11,
}
