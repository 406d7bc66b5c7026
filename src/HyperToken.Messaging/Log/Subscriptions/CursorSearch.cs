using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The search for the copies of one cursor. It continues while the subscription runs, because a node with a copy may connect late.
/// </summary>
/// <remarks>
/// A subscription that finds no cursor begins a new <i>lineage</i>, which <see cref="Cursor.Created"/> names. Versions compare only
/// within a lineage.
/// </remarks>
internal sealed class CursorSearch(CursorName name)
{
    private const int MaxLineages = 16;

    private readonly Dictionary<long, Cursor> _newest = [];

    public CursorName Name => name;

    public bool HasFound => _newest.Count > 0;

    /// <summary>Whether the log file has a copy that cannot be read.</summary>
    public bool HasDamagedCopy { get; set; }

    /// <summary>Whether a node that would know of the cursor has responded.</summary>
    public bool IsConclusive { get; set; }

    /// <summary>The nodes whose cursors a <see cref="Succession"/> might take over, and when each was saved.</summary>
    public Dictionary<string, Instant> Vacant { get; } = [];

    public HashSet<LogPeer> Asked { get; } = [];

    public HashSet<LogPeer> Answered { get; } = [];

    /// <summary>The time since which the members to ask are known.</summary>
    public Instant KeepersKnownSince { get; set; } = Instant.Never;

    /// <summary>
    /// Keeps the newest copy of each lineage. Of two copies of one version, it keeps the one that marks fewer messages as possible
    /// duplicates.
    /// </summary>
    public void AddCopy(Cursor? cursor)
    {
        if (cursor is null)
            return;

        var isBetter = _newest.TryGetValue(cursor.Created, out var known)
            ? cursor.Version > known.Version || (cursor.Version == known.Version && cursor.MarkUntil < known.MarkUntil)
            : _newest.Count < MaxLineages;
        if (isBetter)
            _newest[cursor.Created] = cursor;
    }

    public void AddVacant(IEnumerable<VacantCursor> cursors)
    {
        foreach (var cursor in cursors)
            Vacant[cursor.Node] = Instant.Max(Vacant.GetValueOrDefault(cursor.Node), new Instant(cursor.Saved));
    }

    /// <summary>
    /// Removes and returns the copy with the highest generation (which counts rewinds and deletions) and version, or null.
    /// </summary>
    public Cursor? TakeNewest()
    {
        var best = _newest.Values.MaxBy(cursor => (cursor.Generation, cursor.Version));
        _newest.Remove(best?.Created ?? 0);
        return best;
    }
}
