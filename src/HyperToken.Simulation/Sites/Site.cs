using System.Net;
using HyperToken.Overlay.Reachability;

namespace HyperToken.Simulation.Sites;

/// <summary>A private network behind one outer IP address: a home, an office, a cloud's VM, or the containers of a Docker host.</summary>
internal sealed class Site(IPAddress outerAddress)
{
    public IPAddress OuterAddress => outerAddress;

    /// <summary>The outer ports that lead to a host. The router drops connections to all others.</summary>
    public Dictionary<int, Host> ForwardedPorts { get; } = [];

    /// <summary>Whether the hosts inside can use the forwarded ports too.</summary>
    public bool HasHairpin { get; init; }

    /// <summary>Whether the line to the outside works.</summary>
    public bool IsOnline { get; set; } = true;

    /// <param name="subnet">The first three bytes of their addresses.</param>
    /// <param name="count">The number of hosts.</param>
    /// <param name="forwardedPort">The outer port that leads to the first of them, if any.</param>
    public Host[] AddHosts(string subnet, int count, int? forwardedPort)
    {
        Host[] hosts = [.. Enumerable.Range(2, count).Select(last => new Host(IPAddress.Parse($"{subnet}.{last}"), this))];
        if (forwardedPort is { } port)
            ForwardedPorts.Add(port, hosts[0]);

        return hosts;
    }
}

/// <summary>A machine that runs one peer.</summary>
/// <param name="address">Its first IP address, which is in a /24.</param>
/// <param name="site">Its private network, or null if it is outside of all sites.</param>
internal sealed class Host(IPAddress address, Site? site)
{
    public const int Port = 4100;

    public IPAddress Address { get; set; } = address;

    public Site? Site => site;

    public Machine Machine => new([(Address, new IPNetwork(Address, 24))]);

    /// <summary>The address of the peer's listener.</summary>
    public string LocalAddress => UrlOf(Address, Port);

    /// <summary>The address at which hosts outside of its site can dial it, or null if there is none.</summary>
    public string? OuterAddress => site is null ? LocalAddress
        : site.ForwardedPorts.Where(port => port.Value == this).Select(port => UrlOf(site.OuterAddress, port.Key)).FirstOrDefault();

    public override string ToString() => site is null ? $"{Address}" : $"{Address} behind {site.OuterAddress}";

    private static string UrlOf(IPAddress ip, int port) => $"ws://{new IPEndPoint(ip, port)}/overlay";
}
