using System.Text.Json;
using ADRaffy.ENSNormalize;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Claims;

/// <summary>
/// The key of a claim as the user entered it, possibly with surrounding whitespace or in another Unicode normalization form. The network
/// stores only hashes, so an earlier claim may exist under the entered or the normalized spelling. Commands therefore use both.
/// </summary>
/// <param name="entered">The key.</param>
/// <param name="error">Receives a warning if the key is not normalized or was not valid UTF-8.</param>
internal sealed class EnteredKey(string entered, TextWriter error)
{
    /// <summary>
    /// The key, trimmed and normalized to NFC. It uses a library, because <see cref="string.Normalize()"/> does nothing without ICU.
    /// </summary>
    private readonly string _normalized = ENSNormalize.NF.NFC(entered.TrimStart('\uFEFF').Trim());

    /// <summary>
    /// Makes a claim under each spelling, and reports the lower number of keepers, which determines how safe the claim is.
    /// </summary>
    public async Task<ClaimResult> ClaimAsync(Func<string, Task<ClaimResult>> claim) =>
        Combine([.. (await ForEachSpellingAsync(claim)).OrderBy(result => result.Keepers)]);

    /// <summary>Looks up claims under each spelling. A claim under either spelling counts.</summary>
    public async Task<ClaimResult> FindAsync(Func<string, Task<ClaimResult>> find) =>
        Combine([.. (await ForEachSpellingAsync(find)).OrderByDescending(result => result.Keepers)]);

    private Task<ClaimResult[]> ForEachSpellingAsync(Func<string, Task<ClaimResult>> request)
    {
        if (_normalized != entered)
            error.WriteLine(
                $"hypertoken: the key {Quote(entered)} is usually spelt {Quote(_normalized)}. "
                + "These are two keys for the network, so both are used.");
        if (entered.Contains('\uFFFD', StringComparison.Ordinal))
            error.WriteLine(
                $"hypertoken: the key {Quote(entered)} was not UTF-8, and has lost a character. Save your list of keys as UTF-8.");

        return Task.WhenAll(new[] { _normalized, entered }.Distinct().Select(request));
    }

    /// <summary>
    /// Two claims contradict each other even if each is the only one for its spelling. Short of that, a spelling that is undecided may
    /// hide a claim, so it leaves the key undecided. The counts are those of the first result that has the verdict.
    /// </summary>
    private static ClaimResult Combine(ClaimResult[] results)
    {
        Claim[] claims = [.. results.SelectMany(result => result.Claims)
            .DistinctBy(claim => (claim.Author, Convert.ToHexString(claim.Value.Span)))
            .Take(2)];
        var deciding = FirstWith(ClaimVerdict.Contradicted)
            ?? FirstWith(ClaimVerdict.Undecided)
            ?? FirstWith(ClaimVerdict.Claimed)
            ?? results[0];
        var combined = deciding with { Claims = claims, SilentKeepers = results.Max(result => result.SilentKeepers) };
        return combined.IsConflict ? combined with { Verdict = ClaimVerdict.Contradicted, Reason = null } : combined;

        ClaimResult? FirstWith(ClaimVerdict verdict) => Array.Find(results, result => result.Verdict == verdict);
    }

    /// <summary>Quotes a key with JSON escapes, which make the difference between two spellings visible.</summary>
    private static string Quote(string key) => $"\"{JsonEncodedText.Encode(key)}\"";
}
