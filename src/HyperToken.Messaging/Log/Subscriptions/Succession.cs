using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Finds the <i>predecessor</i> of a named subscription whose node has only its address for a name: the same subscription on a node that
/// has left. A node that returns at another address cannot be told from a new one, so both take such a cursor over.
/// </summary>
/// <remarks>
/// If several cursors are vacant, any may be this node's. It then begins at their <see cref="CommonCursor"/>, and takes the latest. The
/// others become common cursors too, because the one that it has taken may belong to the next node that returns.
/// </remarks>
/// <param name="context">The log's context.</param>
/// <param name="keepers">Finds and saves cursors.</param>
/// <param name="own">The search for the cursor under this node's name.</param>
internal sealed class Succession(LogContext context, CursorKeepers keepers, CursorSearch own)
{
    /// <summary>The members at the start. One may be a crashed predecessor that the cluster has yet to remove.</summary>
    private HashSet<string>? _earlierMembers;

    /// <summary>The changed cursors of other nodes. They are stored only after this subscription's own.</summary>
    private readonly List<Cursor> _changes = [];

    private CursorSearch[]? _vacant;
    private IReadOnlyList<string>? _members;
    private (CursorSearch Search, Instant At)? _departed;

    /// <summary>
    /// Call it once the own search has settled. Returns false while it looks for a predecessor, whose cursor it adds to that search.
    /// </summary>
    public bool TrySettle()
    {
        _earlierMembers ??= [.. context.Members.Cluster ?? []];
        if (own.HasFound)
            return true;

        _vacant ??= SearchVacant();
        Array.ForEach(_vacant, keepers.Ask);
        if (_vacant.Count(keepers.TrySettleSearch) < _vacant.Length)
            return false;

        own.AddCopy(Choose(_vacant.Select(search => search.TakeNewest()).OfType<Cursor>()));
        _vacant = [];
        return true;
    }

    /// <param name="found">The cursor from which the subscription resumes. One in this node's file has the node's earlier address.</param>
    public void OnBegun(Cursor? found)
    {
        if (found is null)
            return;

        _earlierMembers!.Clear();
        if (found.Name.IsNamedByAddress() && found.Name.Node != own.Name.Node)
            _changes.Add(AsTaken(found));
    }

    /// <summary>Call it once the subscription has saved its own cursor.</summary>
    /// <returns>Whether it has gone back for a member that has left after the subscription began without a cursor.</returns>
    public bool Advance(CursorLineage lineage)
    {
        _changes.ForEach(keepers.ReplaceVacant);
        _changes.Clear();
        _departed ??= SearchDeparted();
        if (_departed is not var (search, at) || !context.IsDueElseSchedule(at))
            return false;

        keepers.Ask(search);
        if (!keepers.TrySettleSearch(search))
            return false;

        _departed = null;
        if (search.TakeNewest() is not { IsDeleted: false } found || !lineage.ReplayUnreadBy(found))
            return false;

        // A member that still ran when this subscription began is another node, and may return for its cursor.
        if (found.Saved < lineage.Head.Created)
            keepers.ReplaceVacant(AsTaken(found));

        return true;
    }

    private static Cursor AsTaken(Cursor cursor) => new(cursor) { Version = cursor.Version + 1, HasSuccessor = true };

    /// <summary>A cursor whose messages have expired only causes a gap, so it counts only if there is no other.</summary>
    private Cursor? Choose(IEnumerable<Cursor> found)
    {
        Cursor[] vacant = [.. found.Where(each => each is { IsDeleted: false, HasSuccessor: false }).OrderByDescending(each => each.Saved)];
        var unexpired = Array.FindAll(vacant, each => context.Now - new Instant(each.Saved) < context.Settings.KeepFor);
        if (unexpired.Length < 2)
            return vacant.FirstOrDefault();

        _changes.AddRange(unexpired[1..].Select(other => CommonCursor.Of(unexpired, other)));
        var common = CommonCursor.Of(unexpired, unexpired[0]);
        common.Saved = unexpired[^1].Saved;
        return common;
    }

    private CursorSearch[] SearchVacant()
    {
        own.AddVacant(keepers.VacantFor(own.Name));
        var departed = own.Vacant.Where(each => context.Members.Cluster?.Contains(each.Key) == false);
        return [.. departed.OrderByDescending(each => each.Value).Take(LogFrame.MaxVacantCursors).Select(each => SearchFor(each.Key))];
    }

    /// <summary>The search waits a moment, until the node's keepers have handed its cursor to the members that every node asks.</summary>
    private (CursorSearch, Instant)? SearchDeparted()
    {
        if (_members == context.Members.Cluster || !own.Name.IsNamedByAddress())
            return null;

        if (_earlierMembers!.Except(context.Members.Cluster!).FirstOrDefault() is not { } node)
        {
            _members = context.Members.Cluster;
            return null;
        }

        _earlierMembers!.Remove(node);
        return (SearchFor(node), context.Now + LogRequests.Timeout);
    }

    private CursorSearch SearchFor(string node) => keepers.SearchFor(new CursorName(own.Name) { Node = node });
}
