namespace Auction;

/// <param name="Name">The thing on sale.</param>
/// <param name="Price">The highest bid, or the starting price.</param>
/// <param name="Bidder">The user who has made that bid, or null.</param>
internal sealed record Lot(string Name, int Price, string? Bidder = null);

/// <param name="Query">The sequence number of the database query, so that the page can show cache hits.</param>
/// <param name="Lots">All lots.</param>
internal sealed record Listing(int Query, Lot[] Lots);

/// <summary>Stands in for the database that all nodes share.</summary>
internal sealed class Database
{
    private readonly Lock _lock = new();
    private readonly Lot[] _lots = [new("Clock", 40), new("Globe", 25), new("Violin", 90)];
    private int _queries;

    public Listing List()
    {
        lock (_lock)
            return new Listing(++_queries, [.. _lots]);
    }

    /// <summary>Stores a bid and returns the previous one. Returns null if the bid is too low or the lot does not exist.</summary>
    public Lot? TryBid(Lot bid)
    {
        lock (_lock)
        {
            var index = Array.FindIndex(_lots, lot => lot.Name == bid.Name && lot.Price < bid.Price);
            return index < 0 ? null : Interlocked.Exchange(ref _lots[index], bid);
        }
    }
}
