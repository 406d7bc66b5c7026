using System.Text;
using HyperToken;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace Nullifier;

/// <summary>A coin that can be spent once. To spend it, its owner claims its serial number, with the mint's seal and the payee.</summary>
internal sealed record Coin(string Serial, DateTimeOffset Until, byte[] Seal)
{
    private const int SealLength = 64;

    public static Coin Mint(KeyPair mint, string serial, PeerId owner, DateTimeOffset until) =>
        new(serial, until, mint.Sign(Sealed(Claim.KeyOf(serial), owner, until)));

    /// <summary>Peers store a claim only if the mint has sealed this coin for its author. So nobody else can spend or spoil it.</summary>
    public static MessageVerdict Validate(Claim claim, ReadOnlySpan<byte> mintKey) => claim.Value.Length > SealLength
        && KeyPair.Verify(mintKey, Sealed(claim.Key, claim.Author, claim.Until), claim.Value.Span[..SealLength])
            ? MessageVerdict.Accept
            : MessageVerdict.Reject("not minted for this owner");

    public static string PayeeOf(Claim claim) => Encoding.UTF8.GetString(claim.Value.Span[SealLength..]);

    public Task<ClaimResult> SpendAsync(KeyPair owner, string payee, HyperTokenPeer peer) =>
        peer.ClaimAsync(Serial, (byte[])[.. Seal, .. Encoding.UTF8.GetBytes(payee)], Until, owner);

    /// <summary>The seal covers the expiry, or the owner could claim for a minute, and then spend the coin again.</summary>
    private static byte[] Sealed(PeerId key, PeerId owner, DateTimeOffset until) =>
        Encoding.UTF8.GetBytes($"coin {key} {owner} {until.ToUnixTimeSeconds()}");
}
