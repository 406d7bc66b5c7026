using System.Diagnostics;
using HyperToken.Benchmarks.Publishing;
using StackExchange.Redis;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>One Redis server on loopback, with default settings except that it has TLS and no snapshots.</summary>
internal sealed class RedisServer : IDisposable
{
    private readonly Process _process;
    private readonly ServerCertificate _certificate;

    private RedisServer(Process process, ServerCertificate certificate)
    {
        _process = process;
        _certificate = certificate;
    }

    public static string? Program { get; } = NatsServer.Find("redis-server");

    /// <summary>How clients connect. Verifying the certificate would cost nothing after the handshake.</summary>
    public static ConfigurationOptions ClientOptions(string address)
    {
        var options = new ConfigurationOptions { EndPoints = { address }, Ssl = true };
        options.CertificateValidation += (_, _, _, _) => true;
        return options;
    }

    public static async Task<RedisServer> StartAsync(int port)
    {
        var certificate = new ServerCertificate();
        string[] arguments =
        [
            "--bind", "127.0.0.1", "--save", "", "--port", "0", "--tls-port", $"{port}", "--tls-auth-clients", "no",
            "--tls-cert-file", certificate.CertificatePath, "--tls-key-file", certificate.KeyPath,
        ];
        var process = Process.Start(new ProcessStartInfo(Program!, arguments) { RedirectStandardOutput = true })!;
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal))
                return new RedisServer(process, certificate);
        }

        certificate.Dispose();
        throw new InvalidOperationException("redis-server has ended before it was ready.");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _certificate.Dispose();
    }
}
