using System.Globalization;
using System.Text.RegularExpressions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>
/// Network namespaces around one router, with addresses that peers take for public ones. The range is reserved for benchmarks, and nothing
/// gets out of the namespaces.
/// </summary>
internal sealed partial class Internet : IDisposable
{
    private static int _networks;
    private readonly string _name = $"ht{Environment.ProcessId}-net{Interlocked.Increment(ref _networks)}";
    private readonly List<Host> _hosts = [];
    private readonly Host _router;
    private int _lines;

    public Internet()
    {
        _router = NewHost();
        _router.Forward();

        // The internet drops packets for private addresses without an answer.
        _router.Ip("route add blackhole default");
    }

    /// <summary>Adds a machine with a public address, in a /24 of its own: a routing table takes only a few contacts from one.</summary>
    public Host AddPublic()
    {
        var (host, line) = (NewHost(), ++_lines);
        _router.Ip($"link add line{line} type veth peer name eth0 netns {host.Name}");
        _router.Ip($"addr add 198.18.{line}.254/24 dev line{line}");
        _router.Ip($"link set line{line} up");
        host.Configure($"198.18.{line}.1");

        host.Nft("add table ip uplink");
        host.Nft("add counter ip uplink private");
        host.Nft("add chain ip uplink leaving { type filter hook output priority 0 ; }");
        host.Nft("add rule ip uplink leaving ip daddr { 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16 } counter name private");
        return host;
    }

    /// <summary>Adds a private network behind a NAT router.</summary>
    /// <param name="subnet">The first three numbers of its addresses.</param>
    public Site AddSite(string subnet) => new(this, AddPublic(), subnet);

    public void Dispose() => _hosts.ForEach(host => Machines.Run("ip", $"netns del {host.Name}"));

    private Host NewHost()
    {
        _hosts.Add(new Host($"{_name}-{_hosts.Count}"));
        return _hosts[^1];
    }

    /// <summary>One network namespace.</summary>
    internal sealed partial class Host
    {
        public Host(string name)
        {
            Name = name;
            Machines.Run("ip", $"netns add {name}");
            Ip("link set lo up");
        }

        public string Name { get; }

        public string Address { get; private set; } = "";

        /// <summary>The prefix that runs a command on this machine.</summary>
        public string[] On => ["ip", "netns", "exec", Name];

        /// <summary>The packets that a public machine has sent to private addresses.</summary>
        public long PacketsForPrivateAddresses => Counter("uplink private").Packets;

        public (long Packets, long Bytes) Counter(string name)
        {
            var numbers = Counted().Match(Nft($"list counter ip {name}")).Groups;
            return (long.Parse(numbers[1].Value, CultureInfo.InvariantCulture), long.Parse(numbers[2].Value, CultureInfo.InvariantCulture));
        }

        /// <summary>Replaces the machine's address, as a DHCP client does.</summary>
        public void Configure(string address)
        {
            Address = address;
            Ip("addr flush dev eth0");
            Ip($"addr add {address}/24 dev eth0");
            Ip("link set eth0 up");
            Ip($"route replace default via {address[..address.LastIndexOf('.')]}.254");
        }

        public void Forward() => Run("sh -c \"echo 1 > /proc/sys/net/ipv4/ip_forward\"");

        public void Ip(string arguments) => Machines.Run("ip", $"-n {Name} {arguments}");

        public string Nft(string command) => Run($"nft {command}");

        public string Run(string command) => Machines.Run("ip", $"netns exec {Name} {command}");

        [GeneratedRegex(@"packets (\d+) bytes (\d+)")]
        private static partial Regex Counted();
    }

    /// <summary>An office, a home, a cloud's subnet or a Docker host. Its router silently drops connections from outside.</summary>
    internal sealed class Site
    {
        private readonly Internet _internet;
        private readonly Host _router;
        private readonly string _subnet;
        private int _count;

        public Site(Internet internet, Host router, string subnet)
        {
            (_internet, _router, _subnet) = (internet, router, subnet);
            router.Forward();
            router.Ip("link add lan type bridge");
            router.Ip($"addr add {subnet}.254/24 dev lan");
            router.Ip("link set lan up");
            router.Nft("add table ip site");
            router.Nft("add counter ip site line");
            router.Nft("add chain ip site inbound { type nat hook prerouting priority -100 ; }");
            router.Nft("add chain ip site outbound { type nat hook postrouting priority 100 ; }");
            router.Nft($"add rule ip site outbound oifname eth0 snat to {OuterAddress}");
            router.Nft("add chain ip site firewall { type filter hook input priority 0 ; policy drop ; }");
            router.Nft("add chain ip site passing { type filter hook forward priority 0 ; }");

            // Linux does not translate a late packet of a closed connection. Its receiver would send a reset to the private address.
            router.Nft("add rule ip site passing oifname eth0 ct state invalid counter drop");
            router.Nft("add rule ip site passing iifname eth0 counter name line");
            router.Nft("add rule ip site passing oifname eth0 counter name line");
        }

        public string OuterAddress => _router.Address;

        /// <summary>The bytes that have passed the site's line, in both directions.</summary>
        public long BytesOnLine => _router.Counter("site line").Bytes;

        public Host AddHost()
        {
            var (host, number) = (_internet.NewHost(), 2 + _count++);
            _router.Ip($"link add port{number} type veth peer name eth0 netns {host.Name}");
            _router.Ip($"link set port{number} master lan up");
            host.Configure($"{_subnet}.{number}");
            return host;
        }

        /// <summary>Adds a machine to which the router forwards one port.</summary>
        public Host AddHost(int outerPort, int innerPort)
        {
            var host = AddHost();
            _router.Nft($"add rule ip site inbound iifname eth0 tcp dport {outerPort} dnat to {host.Address}:{innerPort}");
            return host;
        }

        public void GoOffline()
        {
            _router.Nft("add rule ip site passing iifname eth0 drop");
            _router.Nft("add rule ip site passing oifname eth0 drop");
        }
    }
}
