namespace HyperToken.Overlay.LifeCycle;

/// <summary>A snapshot of a node's life cycle, for operators.</summary>
internal sealed record LifeCycleReport(LifeStage Stage, IReadOnlyList<Holding> Holdings)
{
    /// <summary>A clause that says why a drain has failed, or null.</summary>
    public string? Failure { get; init; }

    /// <summary>The node's log file and its folder for rooms. Other nodes get no such list.</summary>
    public IReadOnlyList<DiskState> Disks { get; init; } = [];

    /// <summary>All that is wrong with the node. Other nodes get only the texts of its troubles.</summary>
    public IReadOnlyList<Condition> Conditions { get; init; } = [];

    /// <summary>The other members of the node's cluster. A report from another node has some of all its partners here.</summary>
    public IReadOnlyList<Partner> Members { get; init; } = [];

    public IEnumerable<Partner> Partners => Members.Concat(Holdings.SelectMany(each => each.Partners));

    /// <inheritdoc cref="NodeLifeCycle.Doubts"/>
    public IReadOnlyList<string> Doubts { get; init; } = [];

    /// <summary>A clause that says why this node should keep running even when it is drained, or null.</summary>
    public string? NeededBecause =>
        LifeCycleText.OfSilence(Partners.Where(partner => partner.IsSilent).Select(partner => partner.Name))
        ?? Holdings.Select(each => each.NeededBecause).FirstOrDefault(cause => cause is not null);

    /// <summary>The warning for an operator who drains the node, or null.</summary>
    public string? StopWarning => NeededBecause is { } cause ? LifeCycleText.OfUnsafeStop(cause) : null;

    /// <summary>
    /// A clause about this node that says why no node should be stopped now, or null. While all nodes report null, everything has a second
    /// copy, and no copy is under way.
    /// </summary>
    public string? StopHazard
    {
        get
        {
            if (Holdings.Any(each => !each.IsSettled && each.Successors != Successors.None))
                return $"waits for copies ({LifeCycleText.OfCopying(Holdings)})";

            var last = Holdings.Where(each => each.LastCopies > 0).Select(each => LifeCycleText.Count(each.LastCopies, each.Kind));
            return last.Any() ? $"has the last copies of {string.Join(" and ", last)}"
                : NeededBecause is { } cause ? $"is needed, because {cause}"
                : Stage == LifeStage.Joining ? "has not joined"
                : Stage == LifeStage.CatchingUp ? "is catching up"
                : Stage == LifeStage.Failing ? "cannot write to its disk"
                : null;
        }
    }

    /// <summary>Returns the text of a part's first condition, or null.</summary>
    public string? TextOf(ConditionSource source) => Conditions.FirstOrDefault(condition => condition.Source == source)?.Text;
}

/// <summary>The stages of <see cref="NodeLifeCycle"/>. The numeric values must match status.proto.</summary>
internal enum LifeStage
{
    Joining,

    /// <summary>The node has joined, and the holders copy what they lack.</summary>
    CatchingUp,

    Ready,

    /// <summary>The node counts as no holder, and hands over what it has.</summary>
    Draining,

    Drained,

    /// <summary>The node would be ready, but a disk hangs or cannot be written. Other nodes stand in for it.</summary>
    Failing,
}
