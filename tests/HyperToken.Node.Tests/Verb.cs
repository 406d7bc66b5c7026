namespace HyperToken.Node.Tests;

/// <summary>Runs a verb inside the test process.</summary>
internal static class Verb
{
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments)
    {
        using var output = new CapturedText();
        using var error = new CapturedText();
        var exitCode = await HyperTokenCommandLine.RunAsync(arguments, output, error);
        return (exitCode, output.ToString(), error.ToString());
    }

    /// <summary>Returns the one line with which the command is refused.</summary>
    public static async Task<string> RefusalOfAsync(params string[] arguments)
    {
        var (exitCode, _, error) = await RunAsync(arguments);
        Assert.Equal(ExitCode.Usage, exitCode);
        return Assert.Single(error.Trim().Split('\n'));
    }
}
