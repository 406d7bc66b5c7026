using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>A keeper's file. A failing one takes a transaction's writes, and then undoes them.</summary>
internal sealed class VirtualDisk : IClaimTable
{
    private readonly MemoryClaimTable _table = new();
    private readonly Stack<(PeerId Key, StoredClaim[] Claims)> _undo = [];

    public bool Fails { get; set; }

    /// <summary>The keys whose claims are unreadable until they are written again.</summary>
    public HashSet<PeerId> Damaged { get; } = [];

    public bool IsOnDisk => true;

    public long FreeBytes { get; set; } = long.MaxValue;

    public long? EarliestExpiry => _table.EarliestExpiry;

    public IReadOnlyCollection<PeerId>? Neighbours { get; set; }

    public IReadOnlyCollection<PeerId> BannedAuthors { get; set; } = [];

    public void Transact(Action work)
    {
        _undo.Clear();
        work();
        if (!Fails || _undo.Count == 0)
            return;

        foreach (var (key, claims) in _undo)
            _table.Replace(key, claims);

        throw new IOException("The disk fails.");
    }

    public StoredClaim[] Find(in PeerId key, out bool isDamaged)
    {
        isDamaged = Damaged.Contains(key);
        return isDamaged ? [] : _table.Find(key, out _);
    }

    public void Replace(in PeerId key, StoredClaim[] claims)
    {
        _undo.Push((key, _table.Find(key, out _)));
        Damaged.Remove(key);
        _table.Replace(key, claims);
    }

    public IEnumerable<ClaimRow> Scan(PeerId first, PeerId last) => _table.Scan(first, last);

    public PeerId[] FindExpired(long time, int limit) => _table.FindExpired(time, limit);
}
