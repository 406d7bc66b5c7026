using System.Diagnostics;
using System.Text.Json;

namespace HyperToken.Benchmarks;

/// <summary>
/// This program again, in a process of its own. The parent writes one command a line to its input, and the child answers each with one line
/// of JSON. The child ends when its input closes, so it does not outlive a parent that is killed.
/// </summary>
/// <param name="args">The child's command line. Its verb has to call <see cref="ServeAsync"/>.</param>
/// <param name="environment">Variables that the child gets unless this process has them.</param>
internal sealed class ChildProcess(string[] args, IReadOnlyDictionary<string, string> environment) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly Process _process = Start(args, environment);

    public ChildProcess(params string[] args)
        : this(args, new Dictionary<string, string>())
    {
    }

    public int Id => _process.Id;

    /// <summary>Runs in the child, and answers commands until the input closes.</summary>
    /// <param name="start">Starts the child's work, and returns the function that answers the words of a command.</param>
    public static async Task<int> ServeAsync(Func<Task<Func<string[], Task<object?>>>> start)
    {
        // Logs go to the error output, so that they cannot be mistaken for answers.
        var answers = Console.Out;
        Console.SetOut(Console.Error);
        var answer = await start();

        // Reading the console blocks, so it must not take one of the pool's few threads from the measured work.
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } command)
            await answers.WriteLineAsync(JsonSerializer.Serialize(await answer(command.Split(' '))));

        return 0;
    }

    /// <summary>Ends when the child has carried out the command. Give it one command at a time.</summary>
    public Task DoAsync(string command) => AskAsync<object?>(command);

    /// <summary>Returns the child's answer. Give it one command at a time.</summary>
    public async Task<T> AskAsync<T>(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        var answer = await _process.StandardOutput.ReadLineAsync().WaitAsync(Patience)
            ?? throw new InvalidOperationException($"The process '{string.Join(' ', args)}' has ended without an answer to '{command}'.");
        return JsonSerializer.Deserialize<T>(answer)!;
    }

    /// <summary>Ends the child without waiting for it.</summary>
    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static Process Start(string[] args, IReadOnlyDictionary<string, string> environment)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(ChildProcess).Assembly.Location, .. args])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in environment)
            start.Environment.TryAdd(name, value);

        return Process.Start(start)!;
    }
}
