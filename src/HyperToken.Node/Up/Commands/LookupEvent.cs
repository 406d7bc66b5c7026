using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Events;

namespace HyperToken.Node.Up.Commands;

/// <summary>The result of <c>/lookup</c>: statistics on one or more Kademlia lookups.</summary>
/// <param name="Lookups">Lookups made.</param>
/// <param name="Found">The lookups that found a live peer with the exact target id, or the supernodes of a leaf with that id.</param>
/// <param name="FoundRate">Found ÷ lookups.</param>
/// <param name="Queries">The average number of queries per lookup.</param>
/// <param name="Rounds">The average length of a lookup's longest chain of responses.</param>
/// <param name="Failures">The average number of unresponsive contacts per lookup.</param>
/// <param name="LatencyMs">The time from the call to its result.</param>
/// <param name="Seconds">The time that all lookups took together.</param>
internal sealed record LookupEvent(
    int Lookups, int Found, double FoundRate, double Queries, double Rounds, double Failures, Latency LatencyMs, double Seconds)
    : ProgramEvent("lookup")
{
    /// <summary>The average fraction of the k closest live peers that a lookup found; for random lookups only.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? Recall { get; init; }

    /// <summary>The id that was looked up, if it was named.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Target { get; init; }

    /// <summary>The peer that looked it up.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? From { get; init; }

    /// <summary>The closest contacts that answered, closest first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Closest { get; init; }

    /// <summary>The supernodes through which a leaf is reached. The first one forwards messages to it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Supernodes { get; init; }

    public static LookupEvent Of(IReadOnlyList<PeerLookup> lookups, TimeSpan took)
    {
        var found = lookups.Count(lookup => lookup.Found);
        return new LookupEvent(
            lookups.Count,
            found,
            (double)found / lookups.Count,
            Math.Round(lookups.Average(lookup => lookup.Result.Queries), 2),
            Math.Round(lookups.Average(lookup => lookup.Result.Rounds), 2),
            Math.Round(lookups.Average(lookup => lookup.Result.Failures), 2),
            Latency.Of([.. lookups.Select(lookup => lookup.Duration.TotalMilliseconds).Order()]),
            Math.Round(took.TotalSeconds, 3));
    }

    private string Outcome => Supernodes is { } supernodes
        ? $"found, a leaf of {string.Join(' ', supernodes.Select(id => id[..8]))}"
        : Found == 1 ? "found" : "not found";

    public override IEnumerable<string> ToLines()
    {
        // Closest is null for "/lookup random N". A lookup of one id sets it, along with Target and From.
        if (Closest is null)
        {
            yield return $"lookup: found {Found} of {Lookups} ({NumberFormatter.Percent(FoundRate)}), recall "
                + $"{NumberFormatter.Percent(Recall ?? 1)}, "
                + $"{Queries:0.0} queries, {Rounds:0.0} rounds and "
                + $"{Failures:0.0} failures each, {LatencyMs}, {Seconds:0.0} s in all";
            if (Found < Lookups)
            {
                yield return "  'found' counts the targets themselves, and 'recall' the peers closest to them, without leaves.";
                yield return "  A leaf that is new, or has lost its supernodes, can be found a few seconds later.";
            }

            yield break;
        }

        yield return $"lookup of {Target![..16]}… from {From![..8]}: {Outcome}, "
            + $"{Queries:0} queries, {Rounds:0} rounds, {Failures:0} failures, {Seconds * 1000:0.0} "
            + $"ms{(Closest.Count == 0 ? "" : "; the closest:")}";
        foreach (var id in Closest)
            yield return $"  {id}";
    }
}
