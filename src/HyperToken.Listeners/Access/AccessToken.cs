using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Access;

/// <summary>
/// A token that requests must present. Hashes are compared in constant time, so timing reveals nothing, not even the token's length.
/// </summary>
internal sealed class AccessToken
{
    private const string Scheme = "Bearer ";
    private readonly byte[][] _hashes;

    private AccessToken(IEnumerable<string> tokens) => _hashes = [.. tokens.Select(Hash)];

    /// <summary>Creates the check for a token. Returns null if no token is required.</summary>
    /// <param name="token">The token.</param>
    /// <param name="others">Further tokens that are accepted during a rotation.</param>
    public static AccessToken? Of(string? token, IReadOnlyList<string> others) =>
        token is null ? null : new AccessToken([token, .. others]);

    /// <summary>Returns the token in a request's query string or headers, or null.</summary>
    public static string? ReadFrom(HttpRequest request) => request.Query["token"] is [{ } token] ? token : InHeaderOf(request);

    /// <summary>Whether a request has the token in its headers or query string.</summary>
    public bool IsPresentedBy(HttpRequest request) => IsInHeaderOf(request) || Accepts(ReadFrom(request));

    /// <summary>Whether a result of <see cref="ReadFrom"/> is the token.</summary>
    /// <remarks>People paste base64 tokens into URLs unescaped, where a plus sign is decoded as a space.</remarks>
    public bool Accepts(string? token) => token is not null && (Matches(token) || Matches(token.Replace(' ', '+')));

    /// <summary>Whether a request has the token in its headers.</summary>
    public bool IsInHeaderOf(HttpRequest request) => InHeaderOf(request) is { } token && Matches(token);

    private static string? InHeaderOf(HttpRequest request) =>
        request.Headers.Authorization.ToString() is var text && text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? text[Scheme.Length..].Trim()
            : null;

    private bool Matches(string token) =>
        Hash(token) is var presented && _hashes.Any(hash => CryptographicOperations.FixedTimeEquals(presented, hash));

    private static byte[] Hash(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
