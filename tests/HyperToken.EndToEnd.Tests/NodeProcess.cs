using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A <c>hypertoken</c> process that reports its events as JSON.</summary>
internal sealed class NodeProcess : IDisposable
{
    private readonly Process _process;
    private readonly TaskCompletionSource<JsonElement> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<JsonElement> _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _command;
    private string _error = "";
    private readonly ConcurrentDictionary<string, int> _received = new();
    private readonly ConcurrentQueue<string> _linked = new();
    private int _closedLinks;
    private int _messages;
    private int _otherRelays;

    private NodeProcess(Process process, string command)
    {
        (_process, _command) = (process, command);
        process.OutputDataReceived += (_, line) => Hear(line.Data);
        process.ErrorDataReceived += (_, line) => _error += line.Data;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>The lines that it has logged.</summary>
    public string Error => _error;

    /// <summary>Messages it has reported.</summary>
    public int Messages => Volatile.Read(ref _messages);

    /// <summary>How many other relays it knows, if it is one.</summary>
    public int OtherRelays => Volatile.Read(ref _otherRelays);

    /// <summary>The ids of the peers to which it has or had a link.</summary>
    public IReadOnlyList<string> EverLinked => [.. _linked.Distinct()];

    /// <summary>How many of its links have closed.</summary>
    public int ClosedLinks => Volatile.Read(ref _closedLinks);

    /// <summary>Whether it has ended.</summary>
    public bool HasExited { get; private set; }

    /// <summary>How often it has received a line.</summary>
    public int TimesReceived(string line) => _received.GetValueOrDefault(line);

    /// <summary>Lines it has reported more than once.</summary>
    public IEnumerable<string> Duplicates() =>
        _received.Where(received => received.Value > 1).Select(received => $"{received.Key}: {received.Value} times");

    /// <summary>Broadcasts a line, as if a user had typed it.</summary>
    public Task BroadcastAsync(string line) => _process.StandardInput.WriteLineAsync(line);

    public static NodeProcess Start(params string[] arguments) => StartOn([], arguments);

    /// <summary>Starts it on one of several <see cref="Machines"/>.</summary>
    /// <param name="machine">The prefix of the command.</param>
    /// <param name="arguments">The command line of <c>hypertoken</c>.</param>
    public static NodeProcess StartOn(string[] machine, params string[] arguments) => Launch(machine, AppContext.BaseDirectory, arguments);

    /// <summary>Starts the program in a folder, such as <c>ReleasedPrograms.Latest</c>.</summary>
    public static NodeProcess StartFrom(string folder, params string[] arguments) => Launch([], folder, arguments);

    /// <summary>Starts the program in a folder on one of several <see cref="Machines"/>.</summary>
    public static NodeProcess StartFrom(string folder, string[] machine, string[] arguments) => Launch(machine, folder, arguments);

    /// <summary>Waits until it accepts connections.</summary>
    /// <returns>Its ready event.</returns>
    public Task<JsonElement> ReadyAsync() => SaidAsync(_ready, "start");

    /// <summary>Waits until it has entered its network.</summary>
    public Task JoinedAsync() => SaidAsync(_joined, "join");

    /// <summary>SIGKILL: the process notifies no peer.</summary>
    public void Kill() => _process.Kill();

    /// <summary>SIGTERM: the process shuts down gracefully.</summary>
    public void Terminate() => Signal("TERM");

    public void Signal(string name) => Machines.Run("kill", $"-{name} {_process.Id}");

    /// <summary>Waits until it has ended, and <see cref="Error"/> is complete.</summary>
    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Poll.Timeout);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        if (HasExited)
            return;

        if (!_process.HasExited)
            _process.Kill();

        _process.WaitForExit();
        _process.Dispose();
        HasExited = true;
    }

    public static NodeProcess Launch(string[] machine, string folder, string[] arguments) =>
        StartProgram(machine, Path.Combine(folder, "hypertoken.dll"), arguments);

    /// <summary>Starts any assembly that reports its events as <c>hypertoken</c> does.</summary>
    public static NodeProcess StartProgram(string[] machine, string assembly, string[] arguments)
    {
        string[] command = [.. machine, "dotnet", assembly, .. arguments, "--json"];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Two dozen processes share a small machine.
        start.Environment["DOTNET_gcServer"] = "0";

        // On loopback, a handshake is late only because the machine is busy.
        if (machine is [])
            start.Environment["HYPERTOKEN__LINK__HANDSHAKE_TIMEOUT"] = "30 s";

        return new NodeProcess(Process.Start(start)!, string.Join(' ', arguments));
    }

    private async Task<JsonElement> SaidAsync(TaskCompletionSource<JsonElement> said, string what)
    {
        try
        {
            return await said.Task.WaitAsync(Poll.Timeout);
        }
        catch (Exception failure) when (failure is TimeoutException or OperationCanceledException)
        {
            throw new InvalidOperationException($"'hypertoken {_command}' did not {what}: {_error}");
        }
    }

    private void OnLink(JsonElement link)
    {
        _linked.Enqueue(link.GetProperty("peer").GetString()!);
        if (!link.GetProperty("isOpen").GetBoolean())
            Interlocked.Increment(ref _closedLinks);
    }

    private void Hear(string? line)
    {
        if (line is null)
        {
            _ready.TrySetCanceled();
            _joined.TrySetCanceled();
            return;
        }

        if (line.StartsWith("""{"event":"message",""", StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _messages);
            if (JsonDocument.Parse(line).RootElement.TryGetProperty("text", out var text))
                _received.AddOrUpdate(text.GetString()!, 1, (_, times) => times + 1);
        }
        else if (line.StartsWith("""{"event":"ready",""", StringComparison.Ordinal))
            _ready.TrySetResult(JsonDocument.Parse(line).RootElement);
        else if (line.StartsWith("""{"event":"link",""", StringComparison.Ordinal))
            OnLink(JsonDocument.Parse(line).RootElement);
        else if (line.StartsWith("""{"event":"network",""", StringComparison.Ordinal))
            Volatile.Write(ref _otherRelays, JsonDocument.Parse(line).RootElement.GetProperty("relays").GetInt32());
        else if (line.StartsWith("""{"event":"joined",""", StringComparison.Ordinal))
            _joined.TrySetResult(JsonDocument.Parse(line).RootElement);
    }
}
