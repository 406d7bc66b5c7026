using System.Text.Json;
using ADRaffy.ENSNormalize;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Claims;

/// <summary>
/// A key as somebody typed it, perhaps with a line end or with another Unicode spelling of a letter. The network knows only hashes, so
/// an earlier claim may be kept under this spelling or under the usual one. Commands therefore use both.
/// </summary>
/// <param name="typed">The key.</param>
/// <param name="error">Gets a warning if the key is unusual.</param>
internal sealed class TypedKey(string typed, TextWriter error)
{
    /// <summary>Trimmed, and in Unicode's form NFC. <see cref="string.Normalize()"/> does nothing in a program that runs without ICU.</summary>
    private readonly string _usual = ENSNormalize.NF.NFC(typed.TrimStart('\uFEFF').Trim());

    /// <summary>Makes a claim under each spelling. It is only as safe as under the spelling with fewer keepers.</summary>
    public async Task<ClaimResult> ClaimAsync(Func<string, Task<ClaimResult>> claim) =>
        Combine([.. (await AskAsync(claim)).OrderBy(result => result.Keepers)]);

    /// <summary>Looks for claims under each spelling. One that is kept under either counts.</summary>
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

    /// <summary>Returns the counts of the first result with the claims of all. A spelling without answers may hide a claim, so its counts win.</summary>
    private static ClaimResult Combine(ClaimResult[] results) => results.FirstOrDefault(result => result.Answers == 0, results[0]) with
    {
        Claims = [.. results.SelectMany(result => result.Claims).DistinctBy(claim => (claim.Author, Convert.ToHexString(claim.Value.Span))).Take(2)],
    };

    /// <summary>Escapes make the difference between two spellings visible.</summary>
    private static string Show(string key) => $"\"{JsonEncodedText.Encode(key)}\"";
}
