using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken;

/// <content>Making and finding claims.</content>
public sealed partial class HyperTokenPeer
{
    /// <summary>
    /// Claims a value for a key, and stores the claim on the peers closest to the key. A claim of another value for the key, or of the same
    /// value with another key pair, is detected, and all peers receive <see cref="ClaimsContradicted"/>. While 64 claims and searches of
    /// this peer are in flight, further calls complete at once, without responses.
    /// </summary>
    /// <param name="key">What the claim is about. Every byte counts; see <see cref="Claim.KeyOf(string)"/>.</param>
    /// <param name="value">The value, at most 4,096 bytes.</param>
    /// <param name="until">When the claim expires: 1 minute to 366 days from now.</param>
    /// <param name="author">Signs the claim. By default the peer's own key, if it was started with a key or an address.</param>
    /// <returns>How many peers keep the claim, why others do not, and another claim for the key if there is one.</returns>
    /// <exception cref="ArgumentException">The value is too long, the expiry is out of range, or there is no key to sign with.</exception>
    public Task<ClaimResult> ClaimAsync(string key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author = null) =>
        ClaimAsync(Claim.KeyOf(key), value, until, author);

    /// <inheritdoc cref="ClaimAsync(string, ReadOnlyMemory{byte}, DateTimeOffset, KeyPair?)"/>
    public Task<ClaimResult> ClaimAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author = null) =>
        ClaimAsync(Claim.KeyOf(key.Span), value, until, author);

    /// <summary>
    /// Asks the peers closest to a key for its claims. While 64 claims and searches of this peer are in flight, further calls complete at
    /// once, without responses.
    /// </summary>
    /// <param name="key">What the claims are about. Every byte counts; see <see cref="Claim.KeyOf(string)"/>.</param>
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
