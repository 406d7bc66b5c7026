using static System.FormattableString;

namespace HyperToken.Operations;

/// <summary>The answer to <c>claims</c>.</summary>
/// <param name="Id">The id of the asked peer.</param>
/// <param name="Keys">The number of keys for which it stores claims.</param>
/// <param name="Bytes">The total length of these claims.</param>
/// <param name="CapacityBytes">The total length that its settings and its disk allow.</param>
/// <param name="Fill">The part of the store that is in use, by keys or by bytes, whichever is higher.</param>
internal sealed record ClaimStoreView(string Id, long Keys, long Bytes, long CapacityBytes, double Fill)
{
    /// <summary>The file of claims, or null if they are in memory.</summary>
    public string? File { get; init; }

    /// <summary>Whether it refuses claims for new keys.</summary>
    public bool IsFull { get; init; }

    /// <summary>Whether it is a leaf, and so no keeper.</summary>
    public bool IsLeaf { get; init; }

    /// <summary>Whether it has the claims of its neighbours, so that it counts in verdicts.</summary>
    public bool HasCaughtUp { get; init; }

    /// <summary>The authors with the most claims here, the largest first; null while they are being counted.</summary>
    public IReadOnlyList<AuthorView>? LargestAuthors { get; init; }

    /// <summary>The ids of the authors whose claims an operator has deleted here.</summary>
    public IReadOnlyList<string> RefusedAuthors { get; init; } = [];

    /// <summary>Describes the store, for the command line and for pbm. Authors have their full ids, which deleting needs.</summary>
    public IEnumerable<string> ToLines()
    {
        yield return Invariant($"peer {Id[..8]} keeps claims for {Keys:#,0} {(Keys == 1 ? "key" : "keys")} in {File ?? "memory"}");
        yield return Invariant($"{Math.Floor(100 * Fill)} % full: {Bytes:#,0} of {CapacityBytes:#,0} bytes")
            + (IsFull ? ". It refuses new claims." : "");
        yield return IsLeaf ? "It is a leaf, so it takes no claims."
            : HasCaughtUp ? "It has caught up with its neighbours, and counts in verdicts."
            : "It has not caught up with its neighbours, and does not count in verdicts.";

        if (LargestAuthors is null)
            yield return "It is still counting its authors. Ask again in a minute.";
        else if (LargestAuthors is not [])
            yield return "largest authors, and their claims:";
        foreach (var (author, claims) in LargestAuthors ?? [])
            yield return Invariant($"  {author} {claims,11:#,0}");

        if (RefusedAuthors is not [])
            yield return "refused authors:";
        foreach (var author in RefusedAuthors)
            yield return $"  {author}";
    }
}

/// <param name="Author">The author's id.</param>
/// <param name="Claims">The number of its claims. Among more than 10,000 authors, it may be a little too low.</param>
internal sealed record AuthorView(string Author, long Claims);
