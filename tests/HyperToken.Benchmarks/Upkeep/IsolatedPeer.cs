using System.Diagnostics;
using System.Globalization;

namespace HyperToken.Benchmarks.Upkeep;

/// <summary>A <c>hypertoken peer</c> in a network namespace of its own, so that one interface counts all of its bytes.</summary>
internal sealed class IsolatedPeer(PeerProcess process, string device) : IDisposable
{
    /// <summary>The bytes and the packets of both directions, with the headers of TCP, IP and Ethernet.</summary>
    public (long Bytes, long Packets) Traffic
    {
        get
        {
            var row = File.ReadLines("/proc/net/dev").Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
                .Single(cells => cells[0] == device);
            long[] counts = [.. row.Skip(1).Select(cell => long.Parse(cell, CultureInfo.InvariantCulture))];
            return (counts[0] + counts[8], counts[1] + counts[9]);
        }
    }

    /// <summary>Starts a peer at the address 10.77.<paramref name="subnet"/>.2, and waits until it has joined.</summary>
    public static async Task<IsolatedPeer> StartAsync(int subnet, params string[] args)
    {
        // The shell reports that its namespace exists, and then waits for its interface.
        var script = $$"""
            echo '{ "event": "isolated" }' && read -r go && ip link set lo up && ip link set eth0 up &&
            ip address add 10.77.{{subnet}}.2/24 dev eth0 && ip route add default via 10.77.{{subnet}}.1 && exec "$@"
            """;
        var process = new PeerProcess(
            new ProcessStartInfo("unshare", ["--net", "sh", "-c", script, "sh", PeerProcess.OwnProgram(), "peer", "--json", .. args]));
        var peer = new IsolatedPeer(process, $"peer{subnet}");
        try
        {
            await process.WaitForAsync("isolated");
            await IpAsync($"link add peer{subnet} up type veth peer name eth0 netns {process.Id}");
            await IpAsync($"address add 10.77.{subnet}.1/24 dev peer{subnet}");
            await process.Input.WriteLineAsync();
            await process.WaitForAsync("joined");
            return peer;
        }
        catch
        {
            peer.Dispose();
            throw;
        }
    }

    public static async Task IpAsync(string arguments)
    {
        using var ip = Process.Start("ip", arguments);
        await ip.WaitForExitAsync();
        if (ip.ExitCode != 0)
            throw new InvalidOperationException($"'ip {arguments}' has failed.");
    }

    public void Dispose() => process.Dispose();
}
