using System.Diagnostics;

namespace HyperToken.MultiNode.Kit;

/// <summary>The process of one node, and its log file.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    /// <summary>The first argument, which makes this program run a node.</summary>
    public const string Flag = "--node";

    private readonly Process _process;
    private readonly TextWriter _log;

    /// <param name="arguments">The command line of this program that runs the node.</param>
    /// <param name="logPath">The file for the node's standard error.</param>
    /// <param name="receive">Gets each line of the node's standard output, and null at its end.</param>
    /// <param name="command">The command that starts this program, if not <see cref="Command"/>.</param>
    public NodeProcess(string[] arguments, string logPath, Action<string?> receive, string[]? command = null)
    {
        command ??= Command;
        _log = TextWriter.Synchronized(new StreamWriter(logPath) { AutoFlush = true });
        _process = Process.Start(new ProcessStartInfo(command[0], [.. command[1..], .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // A node lives for seconds, and spends most of its CPU time in the JIT compiler. So compile each method once, and cheaply.
            // Idle threads must not spin, because other nodes wait for the core.
            Environment =
            {
                ["DOTNET_TieredPGO"] = "0",
                ["DOTNET_TC_CallCounting"] = "0",
                ["DOTNET_EnableWriteXorExecute"] = "0",
                ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
            },
        })!;
        _process.OutputDataReceived += (_, line) => receive(line.Data);
        _process.ErrorDataReceived += (_, line) => Log(line.Data ?? "The process has ended");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The command that starts this program.</summary>
    public static string[] Command => ["dotnet", typeof(NodeProcess).Assembly.Location];

    /// <summary>Adds a line to the log. The time comes first, so that sorting merges the logs of several nodes.</summary>
    public void Log(string line) => _log.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {line}");

    public void Send(string request, string text)
    {
        try
        {
            _process.StandardInput.WriteLine($"{request}\t{text}");
        }
        catch (IOException failure)
        {
            // The node has just ended. Its exit code will fail the spec.
            Log($"The conductor cannot send '{request}': {failure.Message}");
        }
    }

    /// <summary>Waits until the process has ended and its log is complete.</summary>
    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }

    /// <summary>Sends a Unix signal, such as <c>STOP</c>.</summary>
    public async Task SignalAsync(string signal)
    {
        Log($"== SIG{signal}");
        using var kill = Process.Start("sh", ["-c", $"kill -s {signal} {_process.Id}"]);
        await kill.WaitForExitAsync();
        Assert.True(kill.ExitCode == 0 || _process.HasExited, $"SIG{signal} has failed.");
    }

    public Task KillAsync()
    {
        _process.Kill();
        return _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
        await _log.DisposeAsync();
    }
}
