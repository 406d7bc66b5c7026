using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>An application that embeds peers, in a process of its own, and the lines that it prints or logs.</summary>
internal sealed class ApplicationProcess : IDisposable
{
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();

    /// <param name="prefix">The prefix of the command, such as that of one of several <see cref="Machines"/>.</param>
    /// <param name="arguments">The arguments of <see cref="Program"/>.</param>
    public ApplicationProcess(string[] prefix, params string[] arguments)
    {
        string[] command = [.. prefix, "dotnet", typeof(Program).Assembly.Location, .. arguments];
        _process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.OutputDataReceived += OnLine;
        _process.ErrorDataReceived += OnLine;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines);

    /// <summary>Lets the application go on, where it waits for a line.</summary>
    public void Continue() => _process.StandardInput.WriteLine();

    /// <summary>Waits for a line with this text, and returns it.</summary>
    public async Task<string> LineAsync(string text)
    {
        await Poll.UntilAsync(() => Find() is not null || _process.HasExited, () => Output);
        if (Find() is null)
            await ExitCodeAsync();

        return Find() ?? throw new InvalidOperationException($"The application has ended without '{text}': {Output}");

        string? Find() => _lines.FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal));
    }

    /// <summary>Waits until it has ended, and <see cref="Output"/> is complete.</summary>
    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Poll.Timeout);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private void OnLine(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null)
            _lines.Enqueue(line.Data);
    }
}
