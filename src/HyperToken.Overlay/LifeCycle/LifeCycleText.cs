using System.Globalization;

namespace HyperToken.Overlay.LifeCycle;

/// <summary>Describes holdings to an operator, in the same words for probes, logs, <c>drain</c> and <c>status</c>.</summary>
internal static class LifeCycleText
{
    public static string Plural(KeptKind kind) => $"{Singular(kind)}s";

    public static string Count(long count, KeptKind kind) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {(count == 1 ? Singular(kind) : Plural(kind))}");

    /// <summary>Returns a clause such as "1,200 durable messages and 3 rooms still to copy".</summary>
    public static string OfCopying(IReadOnlyCollection<Holding> holdings)
    {
        string[] missing = [.. holdings.Where(each => each.Missing > 0).Select(each => Count(each.Missing, each.Kind))];
        var pages = holdings.Sum(each => (long)each.PagesToMove);
        string?[] clauses =
        [
            missing is [] ? null : $"{string.Join(" and ", missing)} still to copy",
            pages == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"{pages:N0} {(pages == 1 ? "page" : "pages")} still to move"),
            OfSilence(holdings.Select(each => each.SilentNode).OfType<string>()),
        ];
        return string.Join(", and ", clauses.OfType<string>().DefaultIfEmpty("other nodes have yet to say what they hold"));
    }

    /// <summary>Returns a clause such as "a and b do not respond", or null if there are no names.</summary>
    public static string? OfSilence(IEnumerable<string> names) => names.Distinct().Order(StringComparer.Ordinal).ToArray() switch
    {
        [] => null,
        [var only] => $"{only} does not respond",
        [var first, var second] => $"{first} and {second} do not respond",
        [var first, .. var others] => $"{first} and {others.Length} others do not respond",
    };

    public static string OfUnsafeStop(string cause) => $"It is not safe to stop this node now, because {cause}.";

    public static string OfStall(Holding holding)
    {
        var what = holding.Missing > 0 ? Count(holding.Missing, holding.Kind) : $"its {Plural(holding.Kind)}";
        var cause = holding.SilentNode is { } silent
            ? OfSilence([silent])
            : holding.Obstacle ?? "the other nodes do not respond, or cannot store them";
        return $"copying {what} has made no progress for {NodeLifeCycle.PatienceFor(holding).TotalSeconds} s, because {cause}";
    }

    private static string Singular(KeptKind kind) => kind switch
    {
        KeptKind.DurableMessages => "durable message",
        KeptKind.Cursors => "cursor",
        KeptKind.Rooms => "room",
        KeptKind.RemovedUsers => "removed user",
        _ => "claim",
    };
}
