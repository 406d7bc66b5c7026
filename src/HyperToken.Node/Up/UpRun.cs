using Akka.Actor;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;
using HyperToken.Node.Up.Commands;
using HyperToken.Node.Up.Events;
using HyperToken.Node.Up.Input;
using HyperToken.Node.Up.Output;

namespace HyperToken.Node.Up;

/// <summary>One run of <c>up</c>: starts the network, broadcasts lines and runs commands, and prints a summary.</summary>
internal sealed class UpRun
{
    private static readonly TimeSpan FinalInspectionTimeout = TimeSpan.FromSeconds(5);

    private readonly UpSettings _settings;
    private readonly IUpOutput _output;
    private readonly ILineSource _lines;
    private readonly BroadcastTracker _tracker = new();
    private readonly BroadcastTotals _totals = new();
    private volatile bool _hasErrors;

    public UpRun(UpSettings settings, ILineSource lines, IUpOutput output)
    {
        _settings = settings;
        _lines = lines;
        _output = output;
    }

    /// <summary>Runs until the input ends, <c>/quit</c>, or <paramref name="stop"/>.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        await using var network = new UpNetwork(_settings, _tracker);
        await using var admin = new UpAdmin(_settings.Admin, network);
        try
        {
            await StartAsync(network, admin, stop);
            await WorkAsync(network, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Only StartAsync gets here: WorkAsync handles its own cancellation.
            Report(new ErrorEvent("stopped before all peers had joined"));
        }

        var roles = await RolesAtEndAsync(network);
        var duplicates = _tracker.DuplicateDeliveries;
        Report(SummaryEvent.Of(BroadcastStatistics.Of(_totals)) with { Roles = roles, DeliveredAgain = duplicates });
        return _hasErrors || duplicates > 0 || _totals.Delivered < _totals.Expected ? ExitCode.Failure : ExitCode.Success;
    }

    private async Task StartAsync(UpNetwork network, UpAdmin admin, CancellationToken stop)
    {
        var progress = new StartProgress(_settings.Peers)
        {
            Note = network.HasRoles ? "supernodes and leaves are ready within a minute" : null,
        };
        _output.ShowStartProgress(progress);
        await network.StartAsync(progress, stop);
        var joinTime = progress.Elapsed;
        await admin.StartAsync();
        RoleStart? roles = null;
        if (network.HasRoles)
        {
            var isSettled = await network.SettleAsync(stop);
            roles = new RoleStart(_settings.HyperToken.SupernodePreset, isSettled, Math.Round(progress.Elapsed.TotalSeconds, 3));
        }

        _output.ShowStatistics(() => network.LivePeers.Count, _totals);
        var reports = await network.InspectAsync(stop);
        var isolated = _settings.Peers == 1 ? 0 : reports.Count(report => !report.HasContacts());
        if (isolated > 0)
            Report(new ErrorEvent($"{isolated} of {_settings.Peers} peers have not found the others yet; they keep trying"));

        Report(ReadyEvent.Of(joinTime, reports) with { RoleStart = roles, Admin = admin.Address?.ToString() });
    }

    /// <summary>The roles for the summary. The run has ended, so this waits only briefly for slow peers, and then returns null.</summary>
    private static async Task<RoleStatistics?> RolesAtEndAsync(UpNetwork network)
    {
        if (!network.HasRoles)
            return null;

        try
        {
            using var deadline = new CancellationTokenSource(FinalInspectionTimeout);
            return RoleStatistics.Of(await network.InspectAsync(deadline.Token).WaitAsync(deadline.Token));
        }
        catch (Exception unanswered) when (unanswered is OperationCanceledException or PeerUnavailableException or AskTimeoutException)
        {
            return null;
        }
    }

    private async Task WorkAsync(UpNetwork network, CancellationToken stop)
    {
        using var window = new BroadcastWindow(_tracker, _totals, Report) { Picture = network.Picture };
        var context = new SlashContext(network, _totals);
        var commands = new SlashCommands(context);
        var concurrentCommand = Task.CompletedTask;
        var quit = false;
        try
        {
            while (!quit && await _lines.ReadAsync(refused => Report(new ErrorEvent(refused)), stop) is { } line)
            {
                if (!line.StartsWith('/'))
                {
                    if (context.Channels.ChooseAudience() is { } audience)
                        await window.PublishAsync(audience, line, stop);
                    else
                        Report(new ErrorEvent($"a line was not broadcast: the channel '{context.Channels.Current}' has no live member"));

                    continue;
                }

                // Commands never overlap. Each also waits for earlier broadcasts, unless it ends in 'now'.
                await concurrentCommand;
                var timing = SlashCommands.TimingOf(line);
                if (timing == CommandTiming.InOrder)
                    await window.DrainAsync();

                if (timing == CommandTiming.Concurrent)
                    concurrentCommand = RunCommandAsync(commands, line, stop);
                else
                    quit = await RunCommandAsync(commands, line, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The next line was waiting for earlier broadcasts to finish. Drop it, and wait only for those in flight.
        }
        finally
        {
            await concurrentCommand;
        }

        await window.DrainAsync();
    }

    /// <returns>Whether to end the run.</returns>
    private async Task<bool> RunCommandAsync(SlashCommands commands, string line, CancellationToken stop)
    {
        var result = await commands.RunAsync(line, stop);
        Report(result);
        return result is QuitEvent;
    }

    private void Report(ProgramEvent programEvent)
    {
        if (programEvent is ErrorEvent or SendEvent { IsDelivered: false })
            _hasErrors = true;

        _output.Report(programEvent);
    }
}
