using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.EndToEnd.Tests;

/// <summary>One node of the Shop sample, which keeps its ports and its log file when it is started again.</summary>
internal sealed class ShopNode(string folder, ConcurrentQueue<string> lines) : IDisposable
{
    private readonly int _clusterPort = Ports.Free();
    private readonly HttpClient _http = new() { BaseAddress = new($"http://127.0.0.1:{Ports.Free()}"), Timeout = Poll.Timeout };
    private Process? _process;

    public async Task StartAsync(string database, ShopNode seed)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "Shop.dll"), "service", $"--name=node-{_clusterPort}", $"--urls={_http.BaseAddress}",
            $"--cluster-port={_clusterPort}", $"--seeds=127.0.0.1:{seed._clusterPort}", "--network-secret=the-secret-of-a-test-of-the-shop",
            $"--secrets={folder}/secrets", $"--HyperToken:Log:Path={folder}/{_clusterPort}.db", $"--database={database}",
            "--remind-after=01:00:00",
        ];
        _process = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        _process.OutputDataReceived += (_, line) => lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        await Poll.UntilAsync(
            async () => _process.HasExited || await BodyOfAsync(_http.GetAsync("/ready")) is not null, () => string.Join('\n', lines));
        Assert.False(_process.HasExited, string.Join('\n', lines));
    }

    /// <summary>Returns the order as JSON, or null if the node did not accept it.</summary>
    public Task<string?> OrderAsync(string customer) => BodyOfAsync(_http.PostAsync($"/orders/Tea?customer={customer}", content: null));

    public void Signal(string name) => Machines.Run("kill", $"-{name} {_process!.Id}");

    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public void Dispose()
    {
        Kill();
        _http.Dispose();
    }

    private static async Task<string?> BodyOfAsync(Task<HttpResponseMessage> request)
    {
        try
        {
            using var response = await request;
            return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
