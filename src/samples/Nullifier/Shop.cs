using HyperToken;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace Nullifier;

/// <summary>Accepts each coin once, and is notified of double spending.</summary>
internal sealed class Shop(string name, HyperTokenPeer peer)
{
    private readonly SemaphoreSlim _notifications = new(0);

    /// <summary>Spending a coin here twice only repeats a claim, which the network allows, so the shop must detect that itself.</summary>
    private readonly HashSet<string> _accepted = [];

    public Task OpenAsync() => peer.SubscribeAsync(peerEvent =>
    {
        // The two claims prove the double spending, because their author signed both.
        if (peerEvent is ClaimsContradicted { First: var first, Second: var second })
        {
            var payees = string.Join(" and at ", new[] { first, second }.Select(Coin.PayeeOf).Order());
            Console.WriteLine($"  {name} is told: {first.Author.ShortId} has spent a coin at {payees}.");
            _notifications.Release();
        }
    });

    /// <summary>Waits for the next notification of double spending; false on time-out.</summary>
    public Task<bool> WaitForNotificationAsync() => _notifications.WaitAsync(TimeSpan.FromMinutes(2));

    public async Task SellAsync(Coin coin, KeyPair customer)
    {
        try
        {
            var spent = await coin.SpendAsync(customer, name, peer);
            var isPaid = spent.Verdict == ClaimVerdict.Claimed && _accepted.Add(coin.Serial);
            Console.WriteLine($"  {name} {(isPaid ? "takes" : "refuses")} the coin: {spent.Verdict}. {spent.Reason}".TrimEnd());
        }
        catch (ClaimRefusedException refused)
        {
            Console.WriteLine($"  {name} refuses the coin: {refused.Message}");
        }
    }
}
