using System.Text.Json;
using HyperToken.Simulation.Search;

namespace HyperToken.Node.Simulate.Search;

/// <summary>Formats the invariant violations that <c>simulate --search</c> found as one line of JSON.</summary>
internal static class SearchJson
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web);

    /// <param name="seedCount">The number of random seeds that were run.</param>
    /// <param name="firstSeed">The first of them.</param>
    /// <param name="findings">The findings.</param>
    public static string Format(int seedCount, ulong firstSeed, IReadOnlyList<FaultFinding> findings) =>
        $"{JsonSerializer.Serialize(new Search(seedCount, firstSeed, [.. findings.Select(Finding.Of)]), Options)}\n";

    private sealed record Search(int Seeds, ulong FirstSeed, IReadOnlyList<Finding> Findings);

    private sealed record Finding(ulong Seed, string Invariant, string Figures, string Scenario, string Command)
    {
        public static Finding Of(FaultFinding found) =>
            new(found.Seed, found.Invariant, found.Figures, FaultSearch.Describe(found.Scenario), found.Command);
    }
}
