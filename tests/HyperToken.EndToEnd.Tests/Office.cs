namespace HyperToken.EndToEnd.Tests;

/// <summary>
/// A machine with a private address, for which one of the <see cref="Machines"/> is the NAT router. The router drops connections from
/// outside silently, so that they time out.
/// </summary>
internal sealed class Office : IDisposable
{
    private readonly string _router;
    private readonly string _name;

    /// <param name="machines">The public machines.</param>
    /// <param name="count">Their number.</param>
    /// <param name="router">The one that serves as the router.</param>
    public Office(Machines machines, int count, int router)
    {
        _router = machines.On(router)[^1];
        _name = $"{_router}-office";
        var subnet = $"192.168.{router}";
        Address = $"{subnet}.2";
        Ip($"netns add {_name}");
        Ip($"link add eth0 netns {_name} type veth peer name lan netns {_router}");
        Ip($"-n {_router} addr add {subnet}.1/24 dev lan");
        Ip($"-n {_router} link set lan up");
        Ip($"-n {_name} link set lo up");
        Ip($"-n {_name} addr add {Address}/24 dev eth0");
        Ip($"-n {_name} link set eth0 up");
        Ip($"-n {_name} route add default via {subnet}.1");
        Ip($"netns exec {_router} sh -c \"echo 1 > /proc/sys/net/ipv4/ip_forward\"");
        foreach (var machine in Enumerable.Range(0, count).Where(machine => machine != router))
            Ip($"-n {machines.On(machine)[^1]} route add {subnet}.0/24 via {Machines.AddressOf(router)}");

        Nft("add table ip office");
        Nft("add chain ip office nat { type nat hook postrouting priority 100 ; }");
        Nft($"add rule ip office nat oifname eth0 ip saddr {Address} snat to {Machines.AddressOf(router)}");
        Nft("add chain ip office firewall { type filter hook forward priority 0 ; }");
        Nft("add rule ip office firewall iifname eth0 ct state new drop");
    }

    public string Address { get; }

    /// <summary>The prefix that runs a command in the office.</summary>
    public string[] On => ["ip", "netns", "exec", _name];

    /// <summary>Lets connections from outside through.</summary>
    public void OpenFirewall() => Nft("flush chain ip office firewall");

    public void Dispose() => Ip($"netns del {_name}");

    private static void Ip(string arguments) => Machines.Run("ip", arguments);

    private void Nft(string command) => Ip($"netns exec {_router} nft {command}");
}
