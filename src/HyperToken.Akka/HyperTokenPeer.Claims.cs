using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken;

/// <content>Making and finding claims.</content>
public sealed partial class HyperTokenPeer
{
    /// <summary>
    /// Claims a value for a key, and stores the claim on the peers closest to the key. Contradictions cannot be hidden: if another value is
    /// claimed for the key, or the same value with another key pair, all peers receive <see cref="ClaimsContradicted"/>. While 64 claims
    /// and searches of this peer are in flight, further calls complete immediately with no answers.
    /// </summary>
    /// <param name="key">The key to claim, compared byte for byte; see <see cref="Claim.KeyOf(string)"/>.</param>
    /// <param name="value">The value, at most 4,096 bytes.</param>
    /// <param name="until">When the claim expires: 1 minute to 366 days from now.</param>
    /// <param name="author">
    /// The key pair that signs the claim. The default is the peer's own, which exists only if the peer was started with a key or an
    /// address.
    /// </param>
    /// <returns>The number of peers that keep the claim, the reason for any rejection, and any other claim for the key.</returns>
    /// <exception cref="ArgumentException">The value is too long, the claim expires too early or too late, or there is no key to sign with.</exception>
    public Task<ClaimResult> ClaimAsync(string key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author = null) =>
        ClaimAsync(Claim.KeyOf(key), value, until, author);

    /// <inheritdoc cref="ClaimAsync(string, ReadOnlyMemory{byte}, DateTimeOffset, KeyPair?)"/>
    public Task<ClaimResult> ClaimAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author = null) =>
        ClaimAsync(Claim.KeyOf(key.Span), value, until, author);

    /// <summary>
    /// Requests the claims for a key from the peers closest to that key. While 64 claims and searches of this peer are in flight, further
    /// calls complete immediately with no answers.
    /// </summary>
    /// <param name="key">The key to look up, compared byte for byte; see <see cref="Claim.KeyOf(string)"/>.</param>
    /// <returns>No claim, one, or two that contradict each other, and how many peers have answered.</returns>
    public Task<ClaimResult> FindClaimAsync(string key) => FindClaimAsync(Claim.KeyOf(key));

    /// <inheritdoc cref="FindClaimAsync(string)"/>
    public Task<ClaimResult> FindClaimAsync(ReadOnlyMemory<byte> key) => FindClaimAsync(Claim.KeyOf(key.Span));

    /// <summary>Makes a claim that its author has signed elsewhere. The caller has verified the signature.</summary>
    internal async Task<ClaimResult> ClaimAsync(Claim claim) =>
        (await AskAsync<ClaimCompleted>(new PeerRequests.MakeClaim(claim)).ConfigureAwait(false)).Result;

    /// <inheritdoc cref="FindClaimAsync(string)"/>
    internal async Task<ClaimResult> FindClaimAsync(PeerId key) =>
        (await AskAsync<ClaimCompleted>(new PeerRequests.FindClaims(key)).ConfigureAwait(false)).Result;

    private async Task<ClaimResult> ClaimAsync(PeerId key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author)
    {
        if ((author ?? Keys) is not { } signer)
            throw new ArgumentException("This peer has no key of its own, so the claim needs the key of an author.", nameof(author));

        return await ClaimAsync(Claim.Sign(signer, key, value.Span, until)).ConfigureAwait(false);
    }
}
