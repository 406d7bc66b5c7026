using System.Text;
using HyperToken;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace Nullifier;

/// <summary>Accepts each coin once, and is notified of double spending.</summary>
/// <param name="name">The shop's name, which a customer claims as the coin's value.</param>
/// <param name="peer">The shop's peer.</param>
/// <param name="networkSize">The number of peers that the network should have.</param>
internal sealed class Shop(string name, HyperTokenPeer peer, int networkSize)
{
    private readonly SemaphoreSlim _notifications = new(0);

    /// <summary>
    /// The coins that this shop has accepted. Spending a coin here twice only repeats a claim, which the network allows, so the shop must
    /// detect that itself. Each coin is stored as the key of its claim, which has the same type as a peer id.
    /// </summary>
    private readonly HashSet<PeerId> _accepted = [];

    public Task OpenAsync() => peer.SubscribeAsync(peerEvent =>
    {
        // The two claims prove the double spending, because their author signed both.
        if (peerEvent is ClaimsContradicted { First: var first, Second: var second })
        {
            Console.WriteLine(
                $"  {name} is told: {first.Author.ShortId} has spent a coin at "
                + $"{string.Join(" and at ", new[] { PayeeOf(first), PayeeOf(second) }.Order())}.");
            _notifications.Release();
        }
    });

    /// <summary>Waits for the next notification of double spending; false on time-out.</summary>
    public Task<bool> WaitForNotificationAsync() => _notifications.WaitAsync(TimeSpan.FromMinutes(2));

    /// <summary>
    /// Takes a customer's payment. The coin is valid if no peer knows another claim for it, and enough peers store this claim for the
    /// lifetime of the coin.
    /// </summary>
    public async Task SellAsync(Coin coin, KeyPair customer)
    {
        var found = await peer.FindClaimAsync(await coin.SpendAsync(customer, name, peer));

        // The minute allows for the time since the claim was made. A coin that passes the other checks is recorded as accepted.
        var isValid = found.Claims is [var claim] && PayeeOf(claim) == name
            && claim.Until >= DateTimeOffset.UtcNow + Coin.Lifetime - TimeSpan.FromMinutes(1)
            && HasEnoughKeepers(found)
            && _accepted.Add(claim.Key);
        Console.WriteLine(
            $"  {name} {(isValid ? "takes" : "refuses")} the coin. {found.Answers} peers know: "
            + $"spent at {string.Join(" and at ", found.Claims.Select(PayeeOf).Order())}.");
    }

    /// <summary>
    /// Requires half of a full set of keepers, or a majority in a small network, because the others may have another claim. Peers that
    /// stay silent are no longer asked, so the result alone cannot say how many there should be.
    /// </summary>
    private bool HasEnoughKeepers(ClaimResult found)
    {
        var peers = Math.Max(networkSize, found.Answers + found.SilentKeepers);
        return found.Keepers >= ClaimResult.MaxKeepers / 2 || found.Keepers > peers / 2;
    }

    private static string PayeeOf(Claim claim) => Encoding.UTF8.GetString(claim.Value.Span);
}
