using System.Net;
using HyperToken.Overlay;
using HyperToken.Simulation.Sites;

namespace HyperToken.Simulation.Search;

/// <summary>Draws the hosts of a network of two to a dozen peers. The first can be dialled from everywhere, so that all can join.</summary>
internal sealed class RandomSites(RandomSource random)
{
    private const int MaxPeers = 12;

    private int _outerAddresses;

    /// <summary>Whether the sites are in a company's LAN, and not on the internet.</summary>
    public bool IsInLan { get; } = random.Next(100) < 15;

    public IReadOnlyList<Host> Draw()
    {
        var count = 2 + random.Next(MaxPeers - 1);
        List<Host> hosts = [];
        while (hosts.Count < count)
            hosts.AddRange(DrawSite(mustBeDialable: hosts.Count == 0));

        var drawn = hosts.Take(count).ToArray();
        random.Shuffle(drawn.AsSpan(1));
        return drawn;
    }

    private Host[] DrawSite(bool mustBeDialable) => random.Next(mustBeDialable ? 5 : 9) switch
    {
        0 or 1 => [new Host(NextOuterAddress(), site: null)],

        // A cloud's VM, or a container. Docker gives the first container of each host the same address, and may map another port.
        2 => Site("10.0.0", count: 1, forwardedPort: Host.Port),
        3 => Site("172.17.0", count: 1, forwardedPort: random.Next(4) == 0 ? 3000 : Host.Port),

        // Offices with and without a forwarded port, and homes.
        4 => Site(AnyLan(), count: 2 + random.Next(10), forwardedPort: Host.Port),
        5 => Site(AnyLan(), count: 2 + random.Next(10), forwardedPort: null),
        _ => Site(AnyLan(), count: 1, forwardedPort: null),
    };

    private Host[] Site(string subnet, int count, int? forwardedPort) =>
        new Site(NextOuterAddress()) { HasHairpin = random.Next(2) == 0 }.AddHosts(subnet, count, forwardedPort);

    private string AnyLan() => $"192.168.{random.Next(3)}";

    /// <summary>Each public address is in a /24 of its own, because a routing table takes only a few contacts from one.</summary>
    private IPAddress NextOuterAddress() => IPAddress.Parse(IsInLan ? $"10.91.0.{++_outerAddresses}" : $"198.18.{++_outerAddresses}.1");
}
