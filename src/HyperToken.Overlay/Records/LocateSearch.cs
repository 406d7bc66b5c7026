using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Records;

/// <summary>
/// A search for one leaf. It looks up the leaf's id, then asks the closest supernodes for the leaf's record. If none of them has the
/// record, it asks the next closest. The best record wins.
/// </summary>
internal sealed class LocateSearch(PeerId leaf, Instant now) : KeeperSearch(leaf, now + SearchTimeout)
{
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);
    private readonly Instant _endsAt = now + SearchTimeout;
    private readonly Queue<Contact> _toAsk = [];
    private readonly List<Contact> _neighbours = [];
    private int _queries;
    private int _rounds;
    private Contact? _foundDirectly;
    private bool _hasQueried;

    /// <summary>The application's requests for this leaf. They end together with the search.</summary>
    public List<uint> RequestNumbers { get; } = [];

    /// <summary>The best record so far, or null.</summary>
    public SignedRecord? Record { get; private set; }

    public IReadOnlyList<Contact> Supernodes { get; private set; } = [];

    public LocateResult Result => new(Key, _foundDirectly is null ? [.. Supernodes, .. Detours] : [_foundDirectly], _queries, _rounds);

    /// <summary>A leaf's record names the better way. Routing tables may still list a peer that has just become a leaf.</summary>
    private List<Contact> Detours => Record is null ? _neighbours : [];

    /// <summary>
    /// Whether a record is better than the current one. Signed records win over unsigned ones, then the higher sequence wins.
    /// </summary>
    public bool IsBetter(SignedRecord record) =>
        Record is null
        || (record.IsSigned && !Record.IsSigned)
        || (record.IsSigned == Record.IsSigned && record.Sequence > Record.Sequence);

    public void AdoptRecord(SignedRecord record, LocateRecord located)
    {
        Record = record;
        Supernodes = located.Supernodes;
    }

    /// <summary>
    /// Notes a peer that lists the sought peer among its contacts. The sought peer is then no leaf, but did not answer the lookup. If a
    /// firewall is the cause, its neighbours can still reach it.
    /// </summary>
    public void OnContacts(Contact from, IReadOnlyList<Contact> known)
    {
        if (known.Any(contact => contact.Id == Key))
            _neighbours.Add(from);
    }

    /// <summary>Processes the result of the lookup. The contacts it found will be asked, closest first.</summary>
    public void OnPeersFound(LookupResult result)
    {
        _queries += result.Queries;
        _rounds = result.Rounds;
        if (result.Found)
        {
            _foundDirectly = result.Closest[0];
            return;
        }

        foreach (var contact in result.Closest)
            _toAsk.Enqueue(contact);
    }

    /// <summary>Queries the next contacts if the previous ones had no record.</summary>
    public override void Continue(Turn turn)
    {
        // A record stored by this peer does not end the search, because others may have a newer one.
        if (IsWaiting || (_hasQueried && (Record is not null || _neighbours.Count > 0)) || _endsAt <= turn.Now)
            return;

        _hasQueried = true;
        Deadline = Instant.Min(_endsAt, turn.Now + ResponseTimeout);
        List<Contact> keepers = [];
        while (keepers.Count < LocateReplicas.Count && _toAsk.TryDequeue(out var next))
            keepers.Add(next);

        _queries += keepers.Count;
        PendingKeepers.UnionWith(keepers.Select(keeper => keeper.Id));
        foreach (var keeper in keepers)
            turn.Send(keeper, new FindRecordFrame(LookupNumber, RecordKind.Locate, Key));
    }
}

/// <summary>The result of a search for a leaf.</summary>
/// <param name="Leaf">The id that was searched for.</param>
/// <param name="Supernodes">
/// The supernodes through which the leaf can be reached, the primary first. If the id belongs to a supernode, it is the only
/// entry, or else the peers that know it if it did not answer. Empty if nothing was found.
/// </param>
/// <param name="Queries">The number of queries sent, in the lookup and for the record.</param>
/// <param name="Rounds">The lookup's longest chain of responses, or 0 if no contact answered.</param>
public sealed record LocateResult(PeerId Leaf, IReadOnlyList<Contact> Supernodes, int Queries, int Rounds)
{
    /// <summary>Whether a route to the leaf was found.</summary>
    public bool Found => Supernodes.Count > 0;
}

/// <summary>The placement of locate records. Peers that store and peers that search must agree on it.</summary>
internal static class LocateReplicas
{
    /// <summary>The number of closest supernodes that store a leaf's record.</summary>
    public const int Count = 5;

    /// <summary>
    /// The width of lookups. If supernodes have joined since a record was stored, the ones that have it are no longer the
    /// closest, so searches ask twice as many.
    /// </summary>
    public const int LookupWidth = 2 * Count;
}
