using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>Writes to a keeper's table, and keeps the accounts and the fingerprints in step with it, also if a transaction fails.</summary>
internal sealed class ClaimIndex
{
    private readonly IClaimTable _table;
    private readonly FingerprintTree _fingerprints = new();
    private readonly Stack<(PeerId Key, ClaimRow[] Before, ClaimRow[] After)> _uncommitted = [];

    /// <summary>Reads the table's index, but no claim. This peer has verified them before it wrote them.</summary>
    public ClaimIndex(IClaimTable table, ClaimSettings settings)
    {
        _table = table;
        Accounts = new ClaimAccounts(settings);
        var latest = new Queue<ListedKey>();
        foreach (var rows in RowsByKey(IdRange.All))
        {
            Accounts.Tally(rows, 1);
            _fingerprints.Append(ListedKeyOf(rows), latest);
        }
    }

    public ClaimAccounts Accounts { get; }

    /// <summary>Lists the keys of a range in ascending order, including those that have expired since the last sweep.</summary>
    public IEnumerable<ListedKey> List(IdRange range) => RowsByKey(range).Select(ListedKeyOf);

    public Fingerprint FingerprintOf(IdRange range) => _fingerprints.Of(range, List);

    /// <param name="key">The key.</param>
    /// <param name="claims">Its new claims.</param>
    /// <param name="isNewKey">Whether the key is known to have no rows, which saves a read.</param>
    public void Replace(in PeerId key, StoredClaim[] claims, bool isNewKey = false)
    {
        ClaimRow[] before = isNewKey ? [] : [.. _table.Scan(key, key)];
        var after = Array.ConvertAll(claims, stored => stored.Row);
        _table.Replace(key, claims);
        _uncommitted.Push((key, before, after));
        Account(key, before, after, List);
    }

    public void OnCommitted() => _uncommitted.Clear();

    public void OnRolledBack()
    {
        while (_uncommitted.TryPop(out var change))
            Account(change.Key, change.After, change.Before, list: null);
    }

    private static ListedKey ListedKeyOf(ClaimRow[] rows) => new(rows[0].Key, rows is [var only] ? only.Tag : ClaimTag.Conflict);

    private static Fingerprint FingerprintOf(ClaimRow[] rows) => rows is [] ? default : Fingerprint.Of(ListedKeyOf(rows));

    private void Account(in PeerId key, ClaimRow[] before, ClaimRow[] after, Func<IdRange, IEnumerable<ListedKey>>? list)
    {
        Accounts.Tally(before, -1);
        Accounts.Tally(after, 1);
        _fingerprints.Add(key, FingerprintOf(after) - FingerprintOf(before), list);
    }

    private IEnumerable<ClaimRow[]> RowsByKey(IdRange range)
    {
        ClaimRow[] rows = [];
        foreach (var row in _table.Scan(range.First, range.Last))
        {
            if (rows is [var first, ..] && first.Key != row.Key)
            {
                yield return rows;
                rows = [];
            }

            rows = [.. rows, row];
        }

        if (rows is not [])
            yield return rows;
    }
}
