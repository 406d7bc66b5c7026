using System.Diagnostics;
using System.Net.NetworkInformation;
using Akka.Actor;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Upkeep;

/// <summary>Measures what two idle processes of the command, with default settings, send and receive among embedded servers.</summary>
internal static class LiveUpkeepRun
{
    private const int Servers = 38;
    private const string ServerIp = "10.77.0.1";

    private static readonly TimeSpan Settling = TimeSpan.FromMinutes(6);
    private static readonly TimeSpan Measured = TimeSpan.FromMinutes(10);

    public static async Task<int> RunAsync()
    {
        // It changes addresses and routes, which it must not do to the machine's own network.
        if (!OperatingSystem.IsLinux() || !NetworkInterface.GetAllNetworkInterfaces().All(IsDown))
        {
            await Console.Error.WriteLineAsync("live-upkeep needs a new network namespace: run it under 'unshare --net --map-root-user'.");
            return 2;
        }

        await IsolatedPeer.IpAsync("link set lo up");
        await IsolatedPeer.IpAsync($"address add {ServerIp}/24 dev lo");
        await File.WriteAllTextAsync("/proc/sys/net/ipv4/ip_forward", "1");

        // The servers share a machine, so they could not be each other's witnesses, and would all ask the measured peers to dial them.
        using var system = ActorSystem.Create("servers", "akka.loglevel = ERROR, hypertoken.link.check-reachability = off");
        var seed = await StartServersAsync(system);
        using var leaf = await IsolatedPeer.StartAsync(subnet: 1, "--leaf", "--join", seed);
        using var server = await IsolatedPeer.StartAsync(subnet: 2, "--listen", "10.77.2.2:4100", "--open", "--join", seed);

        Console.WriteLine($"Two peers idle among {Servers} servers, for {(Settling + Measured).TotalMinutes} minutes.\n");
        await Task.Delay(Settling);
        var rows = await Task.WhenAll(MeasureAsync("`hypertoken peer --leaf`", leaf), MeasureAsync("`hypertoken peer`", server));
        Console.WriteLine($"| idle, a second | packets | bytes |\n|---|--:|--:|\n{string.Join('\n', rows)}");
        return 0;

        static bool IsDown(NetworkInterface each) => each.GetIPProperties().UnicastAddresses.Count == 0;
    }

    /// <returns>The address of the first.</returns>
    private static async Task<string> StartServersAsync(ActorSystem system)
    {
        var options = new ConnectOptions { Listen = $"{ServerIp}:0", IsOpen = true };
        var seed = (await system.HyperToken().ConnectAsync(options)).Contact.Address;
        for (var i = 1; i < Servers; i++)
            await system.HyperToken().ConnectAsync(options with { Join = [seed] });

        return seed;
    }

    private static async Task<string> MeasureAsync(string name, IsolatedPeer peer)
    {
        var before = peer.Traffic;
        var clock = Stopwatch.StartNew();
        await Task.Delay(Measured);
        var (bytes, packets) = peer.Traffic;
        var seconds = clock.Elapsed.TotalSeconds;
        return Table.Line([name, Table.Cell((packets - before.Packets) / seconds), Table.Cell((bytes - before.Bytes) / seconds)]);
    }
}
