using System.Text.Json;

namespace HyperToken.Node.Tests;

/// <summary>A peer or relay with an admin endpoint.</summary>
internal sealed record RunningNode(NodeProcess Process, JsonElement Ready) : IDisposable
{
    public string Address => Ready.GetProperty("address").GetString()!;

    public string Admin => Ready.GetProperty("admin").GetString()!;

    public static async Task<RunningNode> StartAsync(params string[] arguments)
    {
        var process = NodeProcess.Start([.. arguments, "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--log-json"]);
        await process.ShowsAsync("\"event\":\"ready\"");
        return new RunningNode(process, process.Events.First(notification => notification.GetProperty("event").GetString() == "ready"));
    }

    /// <summary>Returns the output of a verb, and its errors.</summary>
    public async Task<string> AskAsync(string verb, params string[] options)
    {
        using var said = new CapturedText();
        await HyperTokenCommandLine.RunAsync([verb, Admin, .. options], said, said);
        return said.ToString().Trim();
    }

    /// <summary>Returns the first output of <c>status</c> that has the text.</summary>
    public async Task<string> StatusShowsAsync(string text, params string[] options)
    {
        var shown = "";
        await Poll.UntilAsync(
            async () => (shown = await AskAsync("status", options)).Contains(text, StringComparison.Ordinal), $"status shows '{text}'");
        return shown;
    }

    public void Dispose() => Process.Dispose();
}
