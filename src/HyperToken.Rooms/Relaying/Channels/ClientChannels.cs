using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>One page's channels, and the limits that keep it from starving the other pages.</summary>
internal sealed class ClientChannels(int maxChannels)
{
    /// <summary>The maximum number of requests to members that one page can have in flight.</summary>
    public const int MaxAsks = 16;

    /// <summary>After a burst, a page may make its relay join one further channel in this time. Each join costs a lookup.</summary>
    public static readonly TimeSpan JoinInterval = TimeSpan.FromMilliseconds(200);

    private TokenBucket _joins = new(2 * maxChannels, JoinInterval);

    public Dictionary<string, PageMembership> ByName { get; } = [];

    /// <summary>The number of requests to members that are in flight.</summary>
    public int Asks { get; set; }

    public long AskedBytes { get; set; }

    public bool TryChargeJoin(Instant now) => _joins.TryTake(now);

    /// <summary>Whether a new token grants the same rights in all of the page's channels.</summary>
    public bool AreUnchangedBy(TokenRenewal renewal) =>
        ByName.All(joined => joined.Value.Permit == renewal.Channels?.GetValueOrDefault(joined.Key));
}
