using System.Text.Json.Serialization;

namespace HyperToken.Operations;

/// <summary>Shows what the search for a peer has found. This is the answer to <c>lookup ID</c>.</summary>
/// <param name="Target">The id that was searched for.</param>
/// <param name="From">The id of the peer that searched.</param>
/// <param name="Found">Whether a live peer with exactly that id answered, or its record was found.</param>
/// <param name="Queries">Queries sent.</param>
/// <param name="Rounds">The length of the longest chain of consecutive queries.</param>
/// <param name="Failures">Contacts that did not answer.</param>
/// <param name="Exhausted">Whether the search used up its queries before it was finished.</param>
/// <param name="Ms">How long the search took, in milliseconds.</param>
/// <param name="Closest">The closest contacts that answered, closest first.</param>
internal sealed record LookupView(
    string Target, string From, bool Found, int Queries, int Rounds, int Failures, bool Exhausted, double Ms, IReadOnlyList<string> Closest)
{
    /// <summary>The address at which the peer accepts links; null if it was not found or is in the same process.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Address { get; init; }

    /// <summary>The supernodes through which a leaf is reached, its primary first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Supernodes { get; init; }
}
