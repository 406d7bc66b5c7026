using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Shop;

/// <summary>
/// Starts every process of the shop on this machine, and shuts them down gracefully. In production a container platform does that.
/// </summary>
internal static class Launcher
{
    /// <summary>Marks a process that the launcher has started.</summary>
    public const string Flag = "--launched=true";

    private static readonly string Secret = Convert.ToHexString(RandomNumberGenerator.GetBytes(16));

    /// <param name="firstPort">
    /// The first of four ports: three for the nodes' web servers, and one through which nodes join the cluster.
    /// </param>
    public static async Task<int> RunAsync(string firstPort)
    {
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port);
        if (!ushort.TryParse(firstPort, out var port) || used.Intersect(Enumerable.Range(port, 4)).Any())
        {
            await Console.Error.WriteLineAsync(
                $"The shop needs four free ports in a row, and {firstPort} is not the first of such a row. Name another: "
                + "dotnet run --project src/samples/Shop 6000");
            return 1;
        }

        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnStopSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnStopSignal);
        string[] urls = [.. Enumerable.Range(port, 3).Select(webPort => $"http://127.0.0.1:{webPort}")];
        var folder = Directory.CreateTempSubdirectory("shop-");
        var database = Environment.GetEnvironmentVariable("database") ?? $"Data Source={Path.Combine(folder.FullName, "shop.db")}";

        // The nodes inherit it. On a command line, other users could read its password.
        Environment.SetEnvironmentVariable("database", database);
        List<Process> processes = [];
        try
        {
            // The other nodes join the cluster through the first node. If they started before it, they would retry only after some seconds.
            processes.Add(StartNode(0, clusterPort: port + 3));
            await WaitUntilReadyAsync(urls[0], stop.Token);
            processes.Add(StartNode(1, clusterPort: 0));
            processes.Add(StartNode(2, clusterPort: 0));
            await Task.WhenAll(urls.Select(url => WaitUntilReadyAsync(url, stop.Token)));
            processes.Add(Start("warehouse", "warehouse", $"--nodes={string.Join(' ', urls.Select(AsWebSocket))}"));
            Console.WriteLine($"The shop is open. Each node has the page: {string.Join(" ", urls)}\nPress Ctrl+C to close the shop.");
            await Task.Delay(Timeout.Infinite, stop.Token);
        }
        catch (OperationCanceledException)
        {
            processes.ForEach(process => process.StandardInput.Close());
            await Task.WhenAll(processes.Select(process => process.WaitForExitAsync(CancellationToken.None)));
        }

        folder.Delete(recursive: true);
        return 0;

        Process StartNode(int index, int clusterPort) => Start(
            "service", $"node {index + 1}", $"--urls={urls[index]}", $"--HyperToken:Address={AsWebSocket(urls[index])}",
            $"--HyperToken:Log:Path={Path.Combine(folder.FullName, $"log-{index + 1}.db")}",
            $"--cluster-port={clusterPort}", $"--seeds=127.0.0.1:{port + 3}", "--akka-log=ERROR");

        void OnStopSignal(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    private static string AsWebSocket(string url) => url.Replace("http", "ws", StringComparison.Ordinal);

    private static Process Start(string role, string name, params string[] settings)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(Launcher).Assembly.Location, role, Flag, $"--name={name}", .. settings])
        {
            RedirectStandardInput = true,
            Environment = { ["network-secret"] = Secret },
        };
        var process = Process.Start(start)!;
        Console.WriteLine($"{name} is process {process.Id}");
        return process;
    }

    private static async Task WaitUntilReadyAsync(string url, CancellationToken stop)
    {
        using var http = new HttpClient();
        while (!await http.GetAsync($"{url}/ready", stop).ContinueWith(response =>
            response.IsCompletedSuccessfully && response.Result.IsSuccessStatusCode))
            await Task.Delay(100, stop);
    }
}
