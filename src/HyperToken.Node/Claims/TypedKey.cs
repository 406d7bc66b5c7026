using System.Text.Json;
using ADRaffy.ENSNormalize;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Claims;

/// <summary>
/// A key as the user entered it, possibly with surrounding whitespace or in another Unicode normalization form. The network stores only
/// hashes, so an earlier claim may exist under the entered or the normalized spelling. Commands therefore use both.
/// </summary>
/// <param name="typed">The key.</param>
/// <param name="error">Receives a warning if the key is not normalized or was not valid UTF-8.</param>
internal sealed class TypedKey(string typed, TextWriter error)
{
    /// <summary>The key, trimmed and normalized to NFC. <see cref="string.Normalize()"/> does nothing in a program that runs without ICU.</summary>
    private readonly string _usual = ENSNormalize.NF.NFC(typed.TrimStart('\uFEFF').Trim());

    /// <summary>Makes a claim under each spelling, and reports the lower number of keepers, which determines how safe the claim is.</summary>
    public async Task<ClaimResult> ClaimAsync(Func<string, Task<ClaimResult>> claim) =>
        Combine([.. (await AskAsync(claim)).OrderBy(result => result.Keepers)]);

    /// <summary>Looks up claims under each spelling. A claim under either spelling counts.</summary>
    public async Task<ClaimResult> FindAsync(HyperTokenPeer peer) =>
        Combine([.. (await AskAsync(spelling => peer.FindClaimAsync(spelling))).OrderByDescending(result => result.Keepers)]);

    private Task<ClaimResult[]> AskAsync(Func<string, Task<ClaimResult>> ask)
    {
        if (_usual != typed)
            error.WriteLine($"hypertoken: the key {Show(typed)} is usually spelt {Show(_usual)}. These are two keys for the network, so both are used.");
        if (typed.Contains('\uFFFD', StringComparison.Ordinal))
            error.WriteLine($"hypertoken: the key {Show(typed)} was not UTF-8, and has lost a character. Save your list of keys as UTF-8.");

        return Task.WhenAll(new[] { _usual, typed }.Distinct().Select(ask));
    }

    /// <summary>Combines the counts of the first result with the claims of all results. A spelling that got no response may hide a claim, so its counts take precedence.</summary>
    private static ClaimResult Combine(ClaimResult[] results) => results.FirstOrDefault(result => result.Answers == 0, results[0]) with
    {
        Claims = [.. results.SelectMany(result => result.Claims).DistinctBy(claim => (claim.Author, Convert.ToHexString(claim.Value.Span))).Take(2)],
    };

    /// <summary>Escapes make the difference between two spellings visible.</summary>
    private static string Show(string key) => $"\"{JsonEncodedText.Encode(key)}\"";
}
