using System.Diagnostics;
using System.Text.Json;

namespace HyperToken.Benchmarks;

/// <summary>
/// Runs this program in a child process. The parent writes one command per line to the child's standard input, and the child responds to
/// each with one line of JSON. The child exits when its input closes, so it does not outlive a parent that is killed.
/// </summary>
/// <param name="program">The executable, if another program follows the same rules.</param>
/// <param name="args">Its command line.</param>
/// <param name="environment">Environment variables for the child. Variables that this process already has take precedence.</param>
internal sealed class ChildProcess(string program, string[] args, IReadOnlyDictionary<string, string> environment) : IDisposable
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromMinutes(3);

    private readonly Process _process = Start(program, args, environment);

    /// <summary>Runs a verb of this program, which has to call <see cref="ServeAsync"/>.</summary>
    public ChildProcess(string[] args, IReadOnlyDictionary<string, string> environment)
        : this("dotnet", [typeof(ChildProcess).Assembly.Location, .. args], environment)
    {
    }

    public ChildProcess(params string[] args)
        : this(args, new Dictionary<string, string>())
    {
    }

    public int Id => _process.Id;

    public TimeSpan CpuTime => _process.TotalProcessorTime;

    public long PeakBytes
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    /// <summary>Runs in the child, and answers commands until the input closes.</summary>
    /// <param name="start">Starts the child's work, and returns the handler that maps the words of a command to a response.</param>
    public static async Task<int> ServeAsync(Func<Task<Func<string[], Task<object?>>>> start)
    {
        // Logs go to standard error, so that they cannot be mistaken for responses.
        var answers = Console.Out;
        Console.SetOut(Console.Error);
        var answer = await start();

        // Reading the console blocks, so it must not take one of the pool's few threads from the measured work.
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } command)
            await answers.WriteLineAsync(JsonSerializer.Serialize(await answer(command.Split(' '))));

        return 0;
    }

    /// <summary>Completes when the child has executed the command. Send only one command at a time.</summary>
    public Task DoAsync(string command) => AskAsync<object?>(command);

    /// <summary>Returns the child's response. Send only one command at a time.</summary>
    public async Task<T> AskAsync<T>(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        var answer = await _process.StandardOutput.ReadLineAsync().WaitAsync(ResponseTimeout)
            ?? throw new InvalidOperationException($"The process '{string.Join(' ', args)}' has ended without an answer to '{command}'.");
        return JsonSerializer.Deserialize<T>(answer)!;
    }

    /// <summary>Kills the child without waiting for it to exit.</summary>
    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static Process Start(string program, string[] args, IReadOnlyDictionary<string, string> environment)
    {
        var start = new ProcessStartInfo(program, args)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in environment)
            start.Environment.TryAdd(name, value);

        return Process.Start(start)!;
    }
}
