using System.Diagnostics;
using System.Net.Http.Json;

namespace HyperToken.Packages.Tests;

/// <summary>Runs README's program as a cluster of one node.</summary>
internal static class ReadmeService
{
    private const string Listening = "Now listening on: ";

    public static async Task BillAnOrderAsync(PackedFolder folder, string program)
    {
        var port = Ports.Free();
        folder.Write("readme/cluster.conf", $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{port}} }
            akka.cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:{{port}}"]
            """);
        using var service = Process.Start(new ProcessStartInfo("dotnet", [program, "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = folder.PathOf("readme"),
            RedirectStandardOutput = true,
        })!;
        try
        {
            var address = (await ReadUntilAsync(service, Listening)).Split(Listening)[1];
            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            using var response = await client.PostAsJsonAsync($"{address}/orders", new { item = "tea" });
            response.EnsureSuccessStatusCode();
            await ReadUntilAsync(service, "billed tea");
        }
        finally
        {
            service.Kill();
            await service.WaitForExitAsync();
        }
    }

    private static async Task<string> ReadUntilAsync(Process service, string text)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var kill = timeout.Token.Register(service.Kill);
        var skipped = new List<string>();
        while (await service.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Contains(text, StringComparison.Ordinal))
                return line;

            skipped.Add(line);
        }

        throw new InvalidOperationException($"README's program did not print '{text}':\n{string.Join('\n', skipped)}");
    }
}
