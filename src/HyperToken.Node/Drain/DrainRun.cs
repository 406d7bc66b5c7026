using System.Diagnostics;
using System.Text.Json;
using HyperToken.Inspection;
using HyperToken.Listeners.Admin;
using HyperToken.Node.Inspect;
using HyperToken.Node.Reporting;
using HyperToken.Operations;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Node.Drain;

/// <summary>One run of <c>drain</c>: begins or undoes the drain, and follows it to its end.</summary>
internal sealed class DrainRun(AdminRequestSettings settings, TextWriter output, TextWriter error)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(bool isUndo, CancellationToken stop)
    {
        using var command = new AdminHttpClient(settings with
        {
            Query = DrainCommand.CommandName,
            Parameters = isUndo ? [(DrainCommand.UndoParameter, "true")] : [],
            IsCommand = true,
            RemedyIfUnknown = "Replace such nodes one at a time, and wait for /ready each time.",
        });
        try
        {
            var answer = await command.AskAsync(stop);
            return isUndo ? Show(answer, "undone: the node keeps its share again") : await ConcludeAsync(await FollowAsync(stop), stop);
        }
        catch (AdminRequestException failed)
        {
            return Fail(failed.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
    }

    private static LifeCycleView ViewOf(JsonElement answer) => answer.Deserialize<LifeCycleView>(JsonSerializerOptions.Web)!;

    /// <summary>Returns the first answer that shows the end of the drain.</summary>
    private async Task<JsonElement> FollowAsync(CancellationToken stop)
    {
        using var query = new AdminHttpClient(settings with { Query = LifeCycleQuery.QueryName });
        for (var sinceProgress = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, stop))
        {
            var answer = await query.AskAsync(stop);
            if (ViewOf(answer) is not { Stage: "draining", Failure: null } view)
                return answer;
            if (settings.Json || view.Copying is null || sinceProgress.Elapsed < ProgressInterval)
                continue;

            sinceProgress.Restart();
            Show(answer, $"draining: {view.Copying}");
        }
    }

    private async Task<int> ConcludeAsync(JsonElement answer, CancellationToken stop)
    {
        var view = ViewOf(answer);
        if (view.Stage != "drained")
        {
            return Fail(view.Failure is { } failure
                ? $"the node is not drained: {failure}. Keep its disk. It goes on trying until 'drain --undo'."
                : "the node is not drained: the drain was undone, or the node has restarted.");
        }

        if ((view.Warning ?? await AskForSilenceAsync(stop)) is { } warning)
            error.WriteLine($"hypertoken: warning: {Printable.Of(warning)}");

        return Show(answer, "drained: the node may be stopped, and its disk deleted");
    }

    /// <summary>A node takes seconds to notice that another has crashed or stalled, but a status request shows it at once.</summary>
    private async Task<string?> AskForSilenceAsync(CancellationToken stop)
    {
        using var query = new AdminHttpClient(settings with { Query = "network" });
        try
        {
            var network = (await query.AskAsync(stop)).Deserialize<NetworkView>(JsonSerializerOptions.Web)!;
            return network.Stop?.Silence is { } silence ? LifeCycleText.OfUnsafeStop(silence) : null;
        }
        catch (AdminRequestException failed)
        {
            return $"It is unknown whether the other nodes respond: {failed.Message.ReplaceLineEndings(" ")}";
        }
    }

    private int Show(JsonElement answer, string text)
    {
        output.WriteLine(settings.Json ? JsonSerializer.Serialize(answer) : Printable.Of(text));
        output.Flush();
        return ExitCode.Success;
    }

    private int Fail(string message)
    {
        error.WriteLine($"hypertoken: {Printable.Of(message.ReplaceLineEndings(" "))}");
        return ExitCode.Failure;
    }
}
