using System.Diagnostics;
using System.Text;

namespace HyperToken.Packages.Tests;

/// <summary>A command that has run to its end.</summary>
internal sealed record ProcessResult(string Command, int ExitCode, string Output, string Errors)
{
    /// <summary>A build of a hundred programs takes as long as a busy machine makes it, so only silence shows that it hangs.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(5);

    /// <summary>Fails with all that it wrote unless it ended well.</summary>
    public void ShouldSucceed() => Assert.True(ExitCode == 0, $"{Command} ended with {ExitCode}:\n{Output}{Errors}");

    public static async Task<ProcessResult> RunAsync(ProcessStartInfo start, string input)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        using var timeout = new CancellationTokenSource(MaxSilence);
        var output = ReadAsync(process.StandardOutput, onProgress: () => timeout.CancelAfter(MaxSilence));
        var errors = process.StandardError.ReadToEndAsync();
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();

        var command = $"'{start.FileName} {string.Join(' ', start.ArgumentList)}'";
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{command} is silent for {MaxSilence.TotalMinutes} minutes:\n{await output}{await errors}");
        }

        return new ProcessResult(command, process.ExitCode, await output, await errors);
    }

    private static async Task<string> ReadAsync(StreamReader reader, Action onProgress)
    {
        var text = new StringBuilder();
        var buffer = new char[4096];
        while (await reader.ReadAsync(buffer) is > 0 and var count)
        {
            text.Append(buffer, 0, count);
            onProgress();
        }

        return text.ToString();
    }
}
