using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A command that an operator types, such as <c>hypertoken drain</c>, and the text that it prints.</summary>
internal sealed class CommandProcess : IDisposable
{
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Task<string> _error;

    public CommandProcess(params string[] arguments)
        : this(prefix: [], arguments)
    {
    }

    public CommandProcess(string[] prefix, string[] arguments)
    {
        string[] command = [.. prefix, "dotnet", Path.Combine(AppContext.BaseDirectory, "hypertoken.dll"), .. arguments];
        _process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is not null)
                _lines.Enqueue(line.Data);
        };
        _process.BeginOutputReadLine();
        _error = _process.StandardError.ReadToEndAsync();
    }

    public bool HasPrinted => !_lines.IsEmpty;

    public bool HasExited => _process.HasExited;

    public static async Task<Result> RunAsync(params string[] arguments)
    {
        using var command = new CommandProcess(arguments);
        return await command.EndAsync();
    }

    /// <summary>Runs a command that has to succeed, and returns its lines.</summary>
    public static async Task<string[]> SucceedAsync(params string[] arguments)
    {
        var result = await RunAsync(arguments);
        Assert.True(result.ExitCode == 0, $"'hypertoken {string.Join(' ', arguments)}' exits with {result.ExitCode}: {result.Error}");
        return result.Lines;
    }

    public async Task<Result> EndAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Poll.Timeout);
        return new Result(_process.ExitCode, [.. _lines], await _error);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    internal sealed record Result(int ExitCode, string[] Lines, string Error);
}
