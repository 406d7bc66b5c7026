namespace HyperToken.Overlay.LifeCycle;

/// <summary>
/// What a node holds of one kind of state. Each kind measures only this, and <see cref="NodeLifeCycle"/> draws all conclusions.
/// </summary>
internal sealed record Holding(KeptKind Kind)
{
    /// <summary>The file or folder that has the state, or null if it is only in memory.</summary>
    public string? Path { get; init; }

    /// <summary>Whether these figures were taken while the node was draining.</summary>
    public bool IsDraining { get; init; }

    /// <summary>Whether the node has yet to hear from other nodes that respond, so that the figures may be too low.</summary>
    public bool IsCounting { get; init; }

    /// <summary>
    /// The items that their holders have yet to copy, as far as this node knows. A draining node counts only its own items.
    /// </summary>
    public long Missing { get; init; }

    /// <summary>
    /// The part of <see cref="Missing"/> that is kept only for later readers, such as confirmed messages. A stop does not wait for it,
    /// because most nodes return with their disks.
    /// </summary>
    public long History { get; init; }

    /// <summary>The pages that a draining relay is moving to other relays.</summary>
    public int PagesToMove { get; init; }

    /// <summary>The items of this node that no node which stays is known to have.</summary>
    public long LastCopies { get; init; }

    /// <summary>The items whose latest changes are only in memory, because the disk fails.</summary>
    public long Unsaved { get; init; }

    /// <summary>Grows while copies are made. A kind needs it only if <see cref="Missing"/> does not fall steadily.</summary>
    public long Progress { get; init; }

    public Successors Successors { get; init; }

    /// <summary>A clause that says why copying may stand still, such as "the replicas are full"; null if no cause is known.</summary>
    public string? Obstacle { get; init; }

    /// <summary>
    /// The name of a node that does not respond, and that this one has to wait for: it may have state that this node lacks, or is the only
    /// one that could take over. Null if there is none.
    /// </summary>
    public string? SilentNode { get; init; }

    /// <summary>The other nodes on whose copies these figures rest.</summary>
    public IReadOnlyList<Partner> Partners { get; init; } = [];

    /// <summary>A clause that says why the others need this node even when they have all copies, or null.</summary>
    public string? NeededBecause { get; init; }

    /// <summary>A sentence that says why the node may lack some of this state although it does not wait for it, or null.</summary>
    public string? Doubt { get; init; }

    public bool IsSettled => !IsCounting && Missing == 0 && PagesToMove == 0 && SilentNode is null;

    public Holding WithoutHistory() => this with { Missing = Missing - History, History = 0 };
}

/// <summary>The kinds of state that a node keeps for others. The numeric values must match status.proto.</summary>
internal enum KeptKind
{
    DurableMessages,

    /// <summary>The cursors of subscriptions, with the broadcasts that they have yet to read.</summary>
    Cursors,

    Rooms,
    RemovedUsers,
    Claims,
}

/// <summary>The other nodes that are not draining, and so can take state over.</summary>
internal enum Successors
{
    None,

    /// <summary>There are some, but none has a disk for this kind of state.</summary>
    InMemory,

    /// <summary>There are some that keep the state as well as this node does, or may do so when they respond.</summary>
    Some,
}
