using System.Security.Cryptography;
using System.Text;
using HyperToken;
using HyperToken.Overlay.Identity;

namespace Nullifier;

/// <summary>A coin that can be spent once. To spend it, the owner claims a key called its nullifier.</summary>
internal sealed class Coin
{
    /// <summary>How long a claim must last. Claims expire after at most 366 days, so shops must not accept older coins.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(365);

    /// <summary>The hash of a secret, so nobody else can claim it before the coin is spent.</summary>
    private readonly byte[] _nullifier = SHA256.HashData(RandomNumberGenerator.GetBytes(32));

    /// <summary>Spends the coin, or tries to do so again.</summary>
    /// <param name="owner">Signs the claim, so two claims for a coin prove who has cheated.</param>
    /// <param name="payee">The name of the shop that gets the coin.</param>
    /// <param name="peer">Any peer of the network.</param>
    /// <returns>The nullifier, for the shop.</returns>
    public async Task<byte[]> SpendAsync(KeyPair owner, string payee, HyperTokenPeer peer)
    {
        await peer.ClaimAsync(_nullifier, Encoding.UTF8.GetBytes(payee), DateTimeOffset.UtcNow + Lifetime, owner);
        return _nullifier;
    }
}
