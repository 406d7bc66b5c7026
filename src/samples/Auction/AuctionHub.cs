using Microsoft.AspNetCore.SignalR;

namespace Auction;

/// <summary>An ordinary SignalR hub. It does not know that its clients are on different nodes.</summary>
internal sealed class AuctionHub(Database database, Catalog catalog) : Hub
{
    /// <summary>Returns false if the bid is too low, or there is no such lot.</summary>
    public async Task<bool> Bid(string name, int price)
    {
        var bid = new Lot(name, price, Context.UserIdentifier);
        if (database.TryBid(bid) is not { } beaten)
            return false;

        await catalog.InvalidateAsync();
        await Clients.All.SendAsync("changed", bid);
        if (beaten.Bidder is { } loser && loser != bid.Bidder)
            await Clients.User(loser).SendAsync("outbid", bid);

        return true;
    }
}
