using System.Diagnostics;
using System.Text;
using System.Text.Json;

namespace HyperToken.Node.Tests;

/// <summary>The built executable as a child process, fed and read through pipes.</summary>
internal sealed class NodeProcess : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);
    private readonly Process _process;
    private readonly WatchedWriter _output = new();
    private readonly WatchedWriter _error = new();
    private readonly Task _outputRead;
    private readonly Task _errorRead;

    private NodeProcess(Process process)
    {
        _process = process;
        _outputRead = CopyAsync(process.StandardOutput, _output);
        _errorRead = CopyAsync(process.StandardError, _error);
    }

    public string Output => _output.ToString();

    public string Error => _error.ToString();

    /// <summary>The lines of standard error, without the progress that <c>up</c> reports when its start is slow.</summary>
    public string[] ErrorLines =>
        [.. Error.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line =>
            !line.StartsWith("joining: ", StringComparison.Ordinal))];

    public StreamWriter Input => _process.StandardInput;

    public int Id => _process.Id;

    /// <summary>Standard output as JSON, one object a line.</summary>
    public JsonElement[] Events =>
        [.. Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonDocument.Parse(line).RootElement)];

    public static NodeProcess Start(params string[] arguments) => StartWith(new Dictionary<string, string>(), arguments);

    /// <summary>With further environment variables.</summary>
    public static NodeProcess StartWith(IReadOnlyDictionary<string, string> environment, params string[] arguments) =>
        Launch(environment, [], arguments);

    /// <summary>Through a script of bash, in which <c>"$@"</c> is the program with its arguments. For Linux only.</summary>
    public static NodeProcess StartInShell(string script, params string[] arguments) =>
        Launch(new Dictionary<string, string>(), ["bash", "-c", script, "bash"], arguments);

    private static NodeProcess Launch(IReadOnlyDictionary<string, string> environment, string[] shell, string[] arguments)
    {
        var dotnet = Environment.ProcessPath is { } host && Path.GetFileNameWithoutExtension(host) == "dotnet" ? host : "dotnet";
        var start = new ProcessStartInfo(OperatingSystem.IsLinux() ? "env" : dotnet)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(false),
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };

        // Tests run in the background inherit a shell's "ignore Ctrl-C", and so would the process they signal.
        if (OperatingSystem.IsLinux())
        {
            foreach (var word in (string[])["--default-signal=INT,HUP", .. shell, dotnet])
                start.ArgumentList.Add(word);
        }

        start.ArgumentList.Add(Path.Combine(AppContext.BaseDirectory, "hypertoken.dll"));
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);

        foreach (var (name, value) in environment)
            start.Environment[name] = value;

        return new NodeProcess(Process.Start(start)!);
    }

    /// <summary>Starts it, gives it all its lines, and waits for its end.</summary>
    public static async Task<NodeProcess> RunAsync(IEnumerable<string> lines, params string[] arguments)
    {
        var node = Start(arguments);
        foreach (var line in lines)
            await node.Input.WriteLineAsync(line);

        node.Input.Close();
        await node.ExitAsync();
        return node;
    }

    /// <summary>Waits until standard output holds a text.</summary>
    public async Task ShowsAsync(string text)
    {
        try
        {
            await _output.ShowsAsync(text);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException(
                $"{late.Message}\nStandard error: {Error}\n{(_process.HasExited ? $"It has ended with {_process.ExitCode}." : "It runs.")}",
                late);
        }
    }

    /// <summary>Waits until standard error holds a text.</summary>
    public Task LogsAsync(string text) => _error.ShowsAsync(text);

    /// <summary>Sends it a signal, such as <c>TERM</c>.</summary>
    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{Id}"]);
        await kill.WaitForExitAsync();
    }

    /// <summary>Waits for its end and for all it wrote.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> ExitAsync()
    {
        using var giveUp = new CancellationTokenSource(WaitTimeout);
        await _process.WaitForExitAsync(giveUp.Token);
        await _outputRead;
        await _errorRead;
        return _process.ExitCode;
    }

    /// <summary>Kills the process without a graceful shutdown.</summary>
    public void Kill() => _process.Kill();

    public int ExitCode => _process.ExitCode;

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);

        _process.Dispose();
    }

    private static async Task CopyAsync(StreamReader from, WatchedWriter to)
    {
        while (await from.ReadLineAsync() is { } line)
            to.WriteLine(line);
    }
}
