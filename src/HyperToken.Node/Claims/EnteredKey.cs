using System.Text.Json;
using ADRaffy.ENSNormalize;

namespace HyperToken.Node.Claims;

/// <summary>The key of a claim as the user entered it. The network compares hashes, so keys that look alike must be spelt alike.</summary>
internal static class EnteredKey
{
    /// <summary>Returns the key trimmed and in NFC.</summary>
    /// <param name="entered">The key.</param>
    /// <param name="error">Receives a warning if that changes the key, because an application may have claimed it as it was.</param>
    public static string Normalize(string entered, TextWriter error)
    {
        // string.Normalize does nothing without ICU.
        var key = ENSNormalize.NF.NFC(Trim(entered));
        if (key != entered)
            error.WriteLine($"hypertoken: the key {Quote(entered)} is usually spelt {Quote(key)}, so that spelling is used.");

        return key;
    }

    /// <summary>The first line of a list of keys may begin with a byte-order mark.</summary>
    public static string Trim(string entered) => entered.TrimStart('\uFEFF').Trim();

    /// <summary>Quotes a key with JSON escapes, which make the difference between two spellings visible.</summary>
    private static string Quote(string key) => $"\"{JsonEncodedText.Encode(key)}\"";
}
