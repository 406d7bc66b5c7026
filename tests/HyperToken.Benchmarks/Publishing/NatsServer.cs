using System.Diagnostics;
using HyperToken.Tests.Shared;
using NATS.Client.Core;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>One server of NATS, with default settings except for TLS and the given arguments.</summary>
internal sealed class NatsServer : IDisposable
{
    /// <summary>Also for a handshake. NATS allows it two seconds, which nodes that start together on few cores can exceed.</summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process _process;

    public NatsServer(string program, ServerCertificate certificate, params string[] args)
    {
        var config = certificate.WriteNatsConfig(isCluster: args.Contains("--cluster"));
        var start = new ProcessStartInfo(program, ["-c", config, "-a", "127.0.0.1", "-p", $"{Port}", .. args])
        {
            RedirectStandardError = true,
        };
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) => OnLogged(line.Data);
        _process.BeginErrorReadLine();
    }

    public int Port { get; } = Ports.Free();

    public int Id => _process.Id;

    public TimeSpan CpuTime => _process.TotalProcessorTime;

    /// <summary>Returns how clients connect. Verifying the certificate would cost nothing after the handshake.</summary>
    public static NatsOpts ClientOptions(string url) => new()
    {
        Url = url,
        ConnectTimeout = StartTimeout,
        TlsOpts = new() { Mode = TlsMode.Require, InsecureSkipVerify = true },
    };

    /// <summary>Returns the path of a program, or null. Debian puts the server into a folder that only root has on the PATH.</summary>
    public static string? Find(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator)
        .Append("/usr/sbin")
        .SelectMany(folder => (string[])[Path.Combine(folder, program), Path.Combine(folder, $"{program}.exe")])
        .Prepend(Path.GetFullPath(program))
        .FirstOrDefault(File.Exists);

    /// <summary>Returns the server's address as soon as it listens.</summary>
    public async Task<string> UrlAsync()
    {
        await _ready.Task.WaitAsync(StartTimeout);
        return $"nats://127.0.0.1:{Port}";
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private void OnLogged(string? line)
    {
        if (line is null)
            _ready.TrySetException(new InvalidOperationException("nats-server has ended before it was ready."));
        else if (line.Contains("Server is ready", StringComparison.Ordinal))
            _ready.TrySetResult();
        else if (!line.Contains("[INF]", StringComparison.Ordinal) || line.Contains("Slow Consumer", StringComparison.Ordinal))
            Console.Error.WriteLine(line);
    }
}
