using System.Diagnostics;

namespace HyperToken.Packages.Tests;

/// <summary>A command that has run to its end.</summary>
internal sealed record ProcessResult(string Command, int ExitCode, string Output, string Errors)
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Fails with all that it wrote unless it ended well.</summary>
    public void ShouldSucceed() => Assert.True(ExitCode == 0, $"{Command} ended with {ExitCode}:\n{Output}{Errors}");

    public static async Task<ProcessResult> RunAsync(ProcessStartInfo start, string input)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();

        var command = $"'{start.FileName} {string.Join(' ', start.ArgumentList)}'";
        using var timeout = new CancellationTokenSource(CommandTimeout);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{command} goes on after {CommandTimeout.TotalMinutes} minutes:\n{await output}{await errors}");
        }

        return new ProcessResult(command, process.ExitCode, await output, await errors);
    }
}
