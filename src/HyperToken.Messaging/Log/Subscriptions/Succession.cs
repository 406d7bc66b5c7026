using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Finds the <i>predecessor</i> of a named subscription whose node has only its address for a name: the same subscription on a node that
/// has left. A node that returns at another address cannot be told from a new one, so both take such a cursor over.
/// </summary>
/// <param name="context">The log's context.</param>
/// <param name="keepers">Finds and saves cursors.</param>
/// <param name="own">The search for the cursor under this node's name.</param>
internal sealed class Succession(LogContext context, CursorKeepers keepers, CursorSearch own)
{
    private readonly HashSet<string> _examined = [];

    /// <summary>The members at the start. One may be a crashed predecessor that the cluster has yet to remove.</summary>
    private HashSet<string>? _earlierMembers;

    private IReadOnlyList<string>? _members;
    private (string Node, Instant SearchAt)? _departed;
    private CursorSearch? _search;
    private Cursor? _unmarked;

    /// <summary>
    /// Call it once the own search has settled. Returns false while it looks for a predecessor, whose cursor it adds to that search.
    /// </summary>
    public bool TrySettle()
    {
        _earlierMembers ??= [.. context.Members.Cluster ?? []];
        while (!own.HasFound && (_search ??= SearchFor(ChoosePredecessor())) is not null)
        {
            if (!TryEndSearch(out var found))
                return false;

            own.AddCopy(found);
        }

        return true;
    }

    /// <param name="found">The cursor from which the subscription resumes. One in this node's file has the node's earlier address.</param>
    public void OnBegun(Cursor? found)
    {
        _search = null;
        if (found is null)
            return;

        _earlierMembers!.Clear();
        _unmarked = found.Name.IsNamedByAddress() && found.Name.Node != own.Name.Node ? found : null;
    }

    /// <summary>Call it once the subscription has saved its own cursor.</summary>
    /// <returns>The cursor of a member that has left after the subscription began without one, or null.</returns>
    public Cursor? Advance()
    {
        if (_unmarked is { } predecessor)
            keepers.MarkSucceeded(predecessor);

        _unmarked = null;
        _departed ??= TakeDeparted();
        if (_departed is not var (node, searchAt) || !context.IsDueElseSchedule(searchAt))
            return null;

        _search ??= SearchFor(node);
        if (!TryEndSearch(out var found))
            return null;

        _departed = null;
        return found;
    }

    /// <summary>
    /// The one that has been away longest comes first, because its cursor covers the others. A cursor whose messages have expired comes
    /// last, because it only causes a gap.
    /// </summary>
    private string? ChoosePredecessor()
    {
        own.AddVacant(keepers.VacantFor(own.Name));
        var candidates = own.Vacant.Where(each => !_examined.Contains(each.Key) && context.Members.Cluster?.Contains(each.Key) == false);
        var node = candidates.OrderBy(each => (context.Now - each.Value >= context.Settings.KeepFor, each.Value.Micros))
            .Select(each => each.Key).FirstOrDefault();
        if (node is not null)
            _examined.Add(node);

        return node;
    }

    /// <summary>The search waits a moment, until the node's keepers have handed its cursor to the members that every node asks.</summary>
    private (string, Instant)? TakeDeparted()
    {
        if (_members == context.Members.Cluster || !own.Name.IsNamedByAddress())
            return null;

        if (_earlierMembers!.Except(context.Members.Cluster!).FirstOrDefault() is not { } node)
        {
            _members = context.Members.Cluster;
            return null;
        }

        _earlierMembers!.Remove(node);
        return (node, context.Now + LogRequests.Timeout);
    }

    private CursorSearch? SearchFor(string? node) => node is null ? null : keepers.SearchFor(new CursorName(own.Name) { Node = node });

    /// <param name="found">The cursor, if it exists and is still vacant.</param>
    private bool TryEndSearch(out Cursor? found)
    {
        found = null;
        keepers.Ask(_search!);
        if (!keepers.TrySettleSearch(_search!))
            return false;

        if (_search!.TakeNewest() is { IsDeleted: false, HasSuccessor: false } vacant)
            found = vacant;

        _search = null;
        return true;
    }
}
