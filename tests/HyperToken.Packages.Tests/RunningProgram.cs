using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.Packages.Tests;

/// <summary>A .NET program that runs until it is disposed.</summary>
internal sealed class RunningProgram : IDisposable
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;

    public RunningProgram(ProcessStartInfo start)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Standard output and standard error so far.</summary>
    public string Output => string.Join('\n', _lines);

    public string? LineWith(string text) => _lines.FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Waits for the first line that contains a text.</summary>
    public async Task<string> PrintsAsync(string text)
    {
        await Poll.UntilAsync(() => Task.FromResult(LineWith(text) is not null), () => $"{Output}\nThe program prints '{text}'");
        return LineWith(text)!;
    }

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
