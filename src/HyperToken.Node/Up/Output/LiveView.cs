using System.Collections.Concurrent;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;
using HyperToken.Node.Up.Events;
using HyperToken.Node.Up.Input;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace HyperToken.Node.Up.Output;

/// <summary>
/// The output for a terminal: events scroll above the network's statistics and the line being typed. One task redraws ten times a second;
/// all other threads only queue content for it.
/// </summary>
internal sealed class LiveView : IUpOutput
{
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(100);
    private readonly ConcurrentQueue<ProgramEvent> _reports = [];
    private readonly ConcurrentQueue<string> _logged = [];
    private readonly CancellationTokenSource _end = new();
    private readonly LiveRates _rates = new();
    private readonly IAnsiConsole _console;
    private readonly LineEditor? _editor;
    private readonly Task _drawing;
    private volatile StartProgress? _startProgress;
    private volatile StatisticsSource? _statistics;

    /// <param name="console">The terminal.</param>
    /// <param name="editor">The line being typed; null if lines come from elsewhere.</param>
    public LiveView(IAnsiConsole console, LineEditor? editor)
    {
        _console = console;
        _editor = editor;
        _drawing = _console.Live(new Rows(Lines())).AutoClear(true).StartAsync(DrawAsync);
    }

    public void ShowStartProgress(StartProgress progress) => _startProgress = progress;

    void IUpOutput.ShowStatistics(Func<int> livePeers, BroadcastTotals totals)
    {
        _startProgress = null;
        _statistics = new StatisticsSource(livePeers, totals);
    }

    public void Report(ProgramEvent programEvent) => _reports.Enqueue(programEvent);

    /// <summary>Shows a log line among the events. Written to the terminal directly, it would destroy the view.</summary>
    public void Log(string line) => _logged.Enqueue(line);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _drawing;
        _end.Dispose();
    }

    private async Task DrawAsync(LiveDisplayContext display)
    {
        while (!_end.IsCancellationRequested)
        {
            Draw(display);
            await Task.Delay(RedrawInterval, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Draw(display);
    }

    private void Draw(LiveDisplayContext display)
    {
        var lines = new List<string>();
        while (_logged.TryDequeue(out var line))
            lines.Add(line);

        while (_reports.TryDequeue(out var programEvent))
        {
            if (programEvent is BroadcastEvent broadcast)
                _rates.Record(broadcast);

            lines.AddRange(programEvent.ToLines().Select(Printable.Of));
        }

        if (lines.Count > 0)
            _console.Write(new ScrolledLines(lines));

        display.UpdateTarget(new Rows(Lines()));
    }

    /// <summary>
    /// Returns the lines of the view. There are at least two: a single line would be redrawn one line too high, over the last event.
    /// </summary>
    private IEnumerable<IRenderable> Lines()
    {
        yield return new Rule().RuleStyle("grey");
        if (_startProgress is { } progress)
            yield return new Text($"{progress}", Style.Parse("yellow"));
        else if (_statistics is { } statistics)
            yield return new Text(FormatStatistics(statistics.LivePeers(), statistics.Totals), Style.Parse("green"));
        else
            yield return new Text("");

        if (_editor is { } editor)
        {
            yield return editor.Typed is { Length: > 0 } typed
                ? new Text($"> {Tail(typed)}_")
                : new Markup("> _ [grey]type a line to broadcast it; /help lists commands, Ctrl-D ends[/]");
        }
    }

    /// <summary>Formats the statistics as two lines that fit most terminals.</summary>
    private string FormatStatistics(int livePeers, BroadcastTotals totals)
    {
        var (broadcasts, delivered) = totals.Broadcasts == 0
            ? ($"{NumberFormatter.Placeholder} broadcasts", NumberFormatter.Placeholder)
            : (NumberFormatter.Count(totals.Broadcasts, "broadcast"), NumberFormatter.Percent(totals.DeliveryRate));
        return $"{NumberFormatter.Count(livePeers, "peer")}   {broadcasts}   {delivered} delivered   "
            + $"{NumberFormatter.OrPlaceholder(totals.CopiesPerPeer, "0.00")} "
            + "copies/peer\n"
            + $"{NumberFormatter.OrPlaceholder(_rates.DeliveriesPerSecond, "0")} deliveries/s   latency {_rates.Latency}";
    }

    /// <summary>The end of the typed text, shortened to fit on one line.</summary>
    private string Tail(string typed)
    {
        var maxLength = Math.Max(8, _console.Profile.Width - 4);
        return typed.Length <= maxLength ? typed : typed[^maxLength..];
    }

    private sealed record StatisticsSource(Func<int> LivePeers, BroadcastTotals Totals);
}
