using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Keepers;

/// <summary>
/// A peer's running searches of one kind. Each looks up the keepers of a key, queries them, and collects their responses until a deadline.
/// <see cref="Records.LeafLocator"/> and <see cref="Claims.ClaimSearches"/> decide which peers to query and which responses count.
/// </summary>
internal abstract class KeeperSearches<TSearch>(LookupStarter lookups, LookupPurpose purpose)
    where TSearch : KeeperSearch
{
    /// <summary>The maximum number of searches at a time.</summary>
    public const int MaxSearches = 64;

    private readonly Dictionary<ulong, TSearch> _byLookupNumber = [];

    public int Count => _byLookupNumber.Count;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(Running, search => search.Deadline);

    protected IReadOnlyCollection<TSearch> Running => _byLookupNumber.Values;

    public void OnLookupCompleted(LookupCompleted lookup, Turn turn)
    {
        if (SearchOf(lookup.Number) is not { } search)
            return;

        search.IsLookingUp = false;
        OnPeersFound(search, lookup.Result, turn);
        Continue(search, turn);
    }

    /// <summary>Stops waiting for a keeper that cannot be reached.</summary>
    public void OnSendFailed(Contact keeper, ulong lookupNumber, Turn turn)
    {
        if (SearchOf(lookupNumber) is { } search && search.PendingKeepers.Remove(keeper.Id))
            Continue(search, turn);
    }

    /// <summary>Stops waiting for the lookups and keepers that are late.</summary>
    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        foreach (var search in Running.Where(search => search.Deadline <= turn.Now).ToArray())
        {
            search.IsLookingUp = false;
            search.PendingKeepers.Clear();
            Continue(search, turn);
        }
    }

    protected TSearch? SearchOf(ulong lookupNumber) => _byLookupNumber.GetValueOrDefault(lookupNumber);

    /// <summary>Starts a search whose keepers are known without a lookup.</summary>
    protected void Add(TSearch search)
    {
        search.LookupNumber = lookups.TakeNumber();
        _byLookupNumber.Add(search.LookupNumber, search);
    }

    /// <summary>Starts a search, or gives a running one a new lookup, with a new number.</summary>
    protected void LookUp(TSearch search, int width, Turn turn)
    {
        // Add the search before the lookup starts: a host may run all of it synchronously.
        _byLookupNumber.Remove(search.LookupNumber);
        search.LookupNumber = lookups.NextNumber;
        search.IsLookingUp = true;
        _byLookupNumber.Add(search.LookupNumber, search);
        lookups.Start(purpose, search.Key, width, turn.Neighbours, turn.Output, search.Range);
    }

    /// <summary>
    /// Continues a search after its lookup, a response, a failure or a deadline. The search ends when nothing is pending.
    /// </summary>
    protected void Continue(TSearch search, Turn turn)
    {
        search.Continue(turn);
        if (!search.IsWaiting && _byLookupNumber.Remove(search.LookupNumber))
            OnEnded(search, turn);
    }

    /// <summary>Chooses the keepers among the peers that a lookup has found.</summary>
    protected abstract void OnPeersFound(TSearch search, LookupResult lookup, Turn turn);

    /// <summary>Reports the result. The search has been removed, so the receiver may start another one for the same key.</summary>
    protected abstract void OnEnded(TSearch search, Turn turn);
}

/// <summary>One search in <see cref="KeeperSearches{TSearch}"/>.</summary>
internal abstract class KeeperSearch(PeerId key, Instant deadline)
{
    public PeerId Key { get; } = key;

    /// <summary>The number of the search's latest lookup. Requests and responses carry it.</summary>
    public uint LookupNumber { get; set; }

    /// <summary>The time at which the search stops waiting.</summary>
    public Instant Deadline { get; protected set; } = deadline;

    public bool IsLookingUp { get; set; }

    /// <summary>The keepers that were asked and have not answered.</summary>
    public HashSet<PeerId> PendingKeepers { get; } = [];

    public bool IsWaiting => IsLookingUp || PendingKeepers.Count > 0;

    /// <summary>The range of ids whose peers get the request during the lookup, or null if all get it afterwards.</summary>
    public virtual LookupRange? Range => null;

    /// <summary>Queries more keepers or moves the deadline, depending on the responses so far.</summary>
    public abstract void Continue(Turn turn);
}
