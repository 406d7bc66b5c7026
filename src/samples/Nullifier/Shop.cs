using System.Text;
using HyperToken;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace Nullifier;

/// <summary>Accepts each coin once, and is notified of double spending.</summary>
internal sealed class Shop(string name, HyperTokenPeer peer)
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
    /// lifetime of the coin: half of a full set of keepers, or all that responded in a small network.
    /// </summary>
    public async Task SellAsync(Coin coin, KeyPair customer)
    {
        var found = await peer.FindClaimAsync(await coin.SpendAsync(customer, name, peer));

        // The minute allows for the time since the claim was made. A coin that passes the other checks is recorded as accepted.
        var isValid = found.Claims is [var claim] && PayeeOf(claim) == name
            && claim.Until >= DateTimeOffset.UtcNow + Coin.Lifetime - TimeSpan.FromMinutes(1)
            && (found.Keepers >= ClaimResult.MaxKeepers / 2 || found.Keepers == found.Answers)
            && _accepted.Add(claim.Key);
        Console.WriteLine(
            $"  {name} {(isValid ? "takes" : "refuses")} the coin. {found.Answers} peers know: "
            + $"spent at {string.Join(" and at ", found.Claims.Select(PayeeOf).Order())}.");
    }

    private static string PayeeOf(Claim claim) => Encoding.UTF8.GetString(claim.Value.Span);
}
