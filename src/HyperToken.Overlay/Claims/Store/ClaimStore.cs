using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The claims that a peer stores as a keeper until they expire: one for each key, or two that conflict. Two claims prove the conflict, so a
/// third is refused. No claim is evicted, or an author could flush out its first claim and then contradict it undetected. Of a record,
/// only the newest version is stored.
/// </summary>
/// <remarks>Use it only inside <see cref="Transact"/>, on one thread at a time; <see cref="StoreQueue"/> sees to that.</remarks>
internal sealed class ClaimStore(IClaimTable table, ClaimSettings settings)
{
    /// <summary>The maximum remaining lifetime. It exceeds <see cref="Claim.MaxLifetime"/> to allow for clock skew.</summary>
    public static readonly TimeSpan MaxTimeLeft = Claim.MaxLifetime + TimeSpan.FromDays(1);

    /// <summary>After a failure of the disk, the keeper counts as full for this long, so that reads do not fail with the writes.</summary>
    public static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(5);

    /// <summary>This close to its expiry, a claim may be replaced by another: an author whose clock is ahead sees it as expired.</summary>
    private static readonly TimeSpan ExpiryTolerance = ConflictAnnouncer.MaxClockSkew;

    private ClaimIndex? _index;
    private HashSet<PeerId>? _banned;
    private DateTimeOffset _date;
    private DateTimeOffset _pausedUntil;
    private long _damaged;
    private long _unbanned;

    public IClaimTable Table => table;

    public ClaimIndex Index => _index ??= new ClaimIndex(table, settings);

    /// <summary>The state after the latest transaction, or null before the table was read. Any thread may read it.</summary>
    public StoreFigures? Figures { get; private set; }

    public IReadOnlyCollection<PeerId> BannedAuthors => Banned;

    private HashSet<PeerId> Banned => _banned ??= [.. table.BannedAuthors];

    /// <summary>Runs some work. If it throws, nothing has changed.</summary>
    public void Transact(Action work, DateTimeOffset date)
    {
        _date = date;
        StoreFigures? figures = null;
        try
        {
            table.Transact(() =>
            {
                Index.Accounts.SetFreeBytes(date < _pausedUntil ? 0 : table.FreeBytes);
                work();
                var accounts = Index.Accounts;
                figures = new StoreFigures(accounts.Keys, accounts.Bytes, accounts.Capacity, accounts.Fill, accounts.Room)
                {
                    EarliestExpiry = table.EarliestExpiry,
                    Damaged = _damaged,
                    Unbanned = _unbanned,
                };
            });
        }
        catch
        {
            _index?.OnRolledBack();
            _banned = null;
            _pausedUntil = date + PauseAfterFailure;
            Figures = Figures is null ? null : Figures with { Room = 0 };
            throw;
        }

        Index.OnCommitted();
        Figures = figures;
    }

    /// <summary>Returns the unexpired claims of a key: none, one, or two that conflict.</summary>
    public Claim[] Find(in PeerId key) => [.. Read(key).Select(stored => stored.Claim).Where(claim => claim.Until > _date)];

    /// <summary>Stores a genuine claim, renews an equal one that expires earlier, or replaces an older version of a record.</summary>
    public PutResult Put(Claim claim, Sender sender)
    {
        if (claim.Record is not null)
            return PutRecord(claim, sender);
        if (NamedRecordKey.IsReserved(claim.Key))
            return new PutResult(ClaimOutcome.Rejected, [], []);

        var stored = Read(claim.Key);
        var current = Array.FindAll(stored, each => each.Claim.Until > _date);
        var before = Array.ConvertAll(current, each => each.Claim);
        var same = Array.Find(before, claim.HasSameStatement);
        if (same?.UntilUnixSeconds >= claim.UntilUnixSeconds)
            return new PutResult(ClaimOutcome.Kept, before, before);

        var others = Array.FindAll(current, each => each.Claim != same && each.Claim.Until - _date > ExpiryTolerance);
        if ((CheckClaim(claim, sender) ?? (same is null ? CheckRoom(claim, others.Length, sender) : null)) is { } refusal)
            return new PutResult(refusal, before, before);

        // A renewal stays on the account of the address that has had room for it.
        var source = same is null ? sender.Source : Array.Find(current, each => each.Claim == same).Source;
        StoredClaim[] after = [.. others, new(claim, source)];
        Index.Replace(claim.Key, after, isNewKey: stored is []);
        return new PutResult(ClaimOutcome.Kept, before, Array.ConvertAll(after, each => each.Claim));
    }

    /// <summary>Returns the keys whose claims are worth fetching from a keeper that lists them, and whether others do not fit.</summary>
    public LackingKeys FindLacking(IEnumerable<ListedKey> listed, Sender keeper)
    {
        var takesNewKeys = Index.Accounts.Check(length: 1, isNewKey: true, keeper) is null;
        var lacking = new LackingKeys([]);
        foreach (var theirs in listed)
        {
            var ownTag = Index.List(IdRange.Of(theirs.Key)).ToArray() is [var own] ? own.Tag : (ClaimTag?)null;
            if (ownTag is null && !takesNewKeys)
                lacking = lacking with { LacksRoom = true };
            else if (ownTag != theirs.Tag && ownTag != ClaimTag.Conflict)
                lacking.Keys.Add(theirs);
        }

        return lacking;
    }

    /// <summary>Removes the expired claims of a limited number of keys, and returns how many claims that were.</summary>
    public int Sweep(DateTimeOffset until, int maxKeys) =>
        table.FindExpired(until.ToUnixTimeSeconds(), maxKeys).Sum(key => RemoveWhere(key, claim => claim.Until <= until));

    /// <summary>Refuses an author's claims from now on, or takes them again. Returns whether that is a change.</summary>
    public bool SetBanned(in PeerId author, bool isBanned)
    {
        if (!(isBanned ? Banned.Add(author) : Banned.Remove(author)))
            return false;

        table.BannedAuthors = [.. Banned];
        if (!isBanned)
            _unbanned++;

        return true;
    }

    /// <summary>Returns the number of claims removed.</summary>
    public int RemoveWhere(in PeerId key, Predicate<Claim> isRemoved)
    {
        var stored = Read(key);
        var left = Array.FindAll(stored, each => !isRemoved(each.Claim));
        Index.Replace(key, left);
        return stored.Length - left.Length;
    }

    private PutResult PutRecord(Claim record, Sender sender)
    {
        var stored = Read(record.Key);
        var held = Array.Find(stored, each => each.Claim.Record is not null && each.Claim.Until > _date);
        Claim[] before = held.Claim is null ? [] : [held.Claim];
        if (held.Claim is not null && !record.Replaces(held.Claim))
            return new PutResult(ClaimOutcome.Kept, before, before);

        var growth = record.Length - (held.Claim?.Length ?? 0);
        if ((CheckClaim(record, sender) ?? CheckGrowth(record.Author, 1 - before.Length, growth, sender)) is { } refusal)
            return new PutResult(refusal, before, before);

        // A version that needs no more room stays on the account of the address that has had room for it.
        Index.Replace(record.Key, [new StoredClaim(record, growth > 0 ? sender.Source : held.Source)], isNewKey: stored is []);
        return new PutResult(ClaimOutcome.Kept, before, [record]);
    }

    /// <summary>Removes damaged claims on the way, so that other keepers see the difference and bring them back.</summary>
    private StoredClaim[] Read(in PeerId key)
    {
        var stored = table.Find(key, out var isDamaged);
        if (!isDamaged)
            return stored;

        _damaged++;
        table.Neighbours = null;
        Index.Replace(key, stored);
        return stored;
    }

    private ClaimOutcome? CheckClaim(Claim claim, Sender sender)
    {
        // Half of the minimum lifetime allows for clock skew and transit time.
        var left = claim.Until - _date;
        return left <= TimeSpan.Zero || (!sender.IsKeeper && claim.ValueUntil - _date < Claim.MinLifetime / 2) ? ClaimOutcome.Ended
            : left > MaxTimeLeft ? ClaimOutcome.TooLongLived
            : Banned.Contains(claim.Author) ? ClaimOutcome.Rejected
            : null;
    }

    /// <summary>An author's limits apply only to new keys, so that they never hide a conflict.</summary>
    private ClaimOutcome? CheckRoom(Claim claim, int otherClaims, Sender sender) => otherClaims == 2 ? ClaimOutcome.Conflict
        : otherClaims == 0 ? CheckGrowth(claim.Author, claims: 1, claim.Length, sender)
        : Index.Accounts.Check(claim.Length, isNewKey: false, sender);

    /// <summary>A longer version of a record counts as a new key, because the keeper's reserve is for conflicts.</summary>
    private ClaimOutcome? CheckGrowth(in PeerId author, int claims, int bytes, Sender sender) => bytes <= 0 ? null
        : !sender.IsKeeper && Index.Accounts.IsAuthorAtLimit(author, claims, bytes) ? ClaimOutcome.OverShare
        : Index.Accounts.Check(bytes, isNewKey: true, sender);
}

/// <summary>The outcome of <see cref="ClaimStore.Put"/>, with the key's unexpired claims before and after it.</summary>
internal sealed record PutResult(ClaimOutcome Outcome, Claim[] Before, Claim[] After)
{
    /// <summary>The claims for the response. An author has to learn of a version that it has replaced with a shorter-lived one.</summary>
    public Claim[] Shown => Before is [{ Record: not null } older] && After is [var newer] && older.Until > newer.Until
        ? [newer, older]
        : After;
}

internal sealed record LackingKeys(List<ListedKey> Keys, bool LacksRoom = false);

/// <summary>The state of a keeper's store. See <see cref="ClaimAccounts"/> for the first five figures.</summary>
internal sealed record StoreFigures(long Keys, long Bytes, long Capacity, double Fill, long Room)
{
    /// <inheritdoc cref="IClaimTable.EarliestExpiry"/>
    public long? EarliestExpiry { get; init; }

    /// <summary>The number of bans that were lifted since the start.</summary>
    public long Unbanned { get; init; }

    /// <summary>The number of keys whose claims were found damaged since the start.</summary>
    public long Damaged { get; init; }
}
