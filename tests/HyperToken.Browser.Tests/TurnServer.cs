using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.Browser.Tests;

/// <summary>coturn on the browser's machine. It accepts the passwords that relays derive from its secret.</summary>
internal sealed class TurnServer : IDisposable
{
    private const string Secret = "known-to-relays-and-coturn";
    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly ConcurrentQueue<string?> _log = [];
    private readonly Process _process;

    public TurnServer(Browser browser)
    {
        SettingsOfRelays = Path.Combine(_folder, "relay.conf");
        File.WriteAllText(
            SettingsOfRelays,
            $$"""hypertoken.relay.ice { servers = ["turn:{{Browser.Address}}:{{Browser.TurnPort}}"], turn-secret = "{{Secret}}" }""");
        string[] command =
        [
            .. browser.Machine, "turnserver", "-n", "--no-cli", "--no-tls", "--no-dtls", "--realm", "hypertoken",
            "--log-file", "stdout", "--pidfile", Path.Combine(_folder, "pid"),
            "--listening-ip", Browser.Address, "--listening-port", $"{Browser.TurnPort}",
            "--relay-ip", Browser.Address, "--min-port", $"{Browser.TurnPort + 1}", "--max-port", $"{Browser.LastTurnPort}",
            "--use-auth-secret", "--static-auth-secret", Secret,
        ];
        _process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>A configuration file with which relays tell pages of the server.</summary>
    public string SettingsOfRelays { get; }

    /// <summary>Waits until it listens.</summary>
    public Task ReadyAsync() => Poll.UntilAsync(
        () =>
        {
            Assert.False(_process.HasExited, $"coturn has ended: {Log}");
            return Log.Contains("Total General servers", StringComparison.Ordinal);
        },
        () => $"coturn is not ready: {Log}");

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private string Log => string.Join('\n', _log);
}
