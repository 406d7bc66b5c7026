using System.Diagnostics;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>One Redis server on loopback, with default settings except that snapshots are off.</summary>
internal sealed class RedisServer : IDisposable
{
    private readonly Process _process;

    private RedisServer(Process process) => _process = process;

    public static string? Program { get; } = NatsServer.Find("redis-server");

    public static async Task<RedisServer> StartAsync(int port)
    {
        var start = new ProcessStartInfo(Program!, ["--bind", "127.0.0.1", "--port", $"{port}", "--save", ""])
        {
            RedirectStandardOutput = true,
        };
        var process = Process.Start(start)!;
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal))
                return new RedisServer(process);
        }

        throw new InvalidOperationException("redis-server has ended before it was ready.");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
