using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Up.Output;

/// <summary>The output of <c>hypertoken up</c> for pipes and files: whole lines, without terminal control sequences.</summary>
/// <param name="events">Standard output.</param>
/// <param name="error">Standard error, which shows the startup progress.</param>
internal sealed class LineOutput(EventWriter events, TextWriter error) : IUpOutput
{
    private StartTicker? _ticker;

    public void ShowStartProgress(StartProgress progress) => ReplaceTicker(new StartTicker(progress, error));

    public void ShowStatistics(Func<int> livePeers, BroadcastTotals totals) => StopTicker();

    public void Report(ProgramEvent programEvent)
    {
        StopTicker();
        events.Report(programEvent);
    }

    public ValueTask DisposeAsync()
    {
        StopTicker();
        events.Dispose();
        return ValueTask.CompletedTask;
    }

    private void StopTicker() => ReplaceTicker(null);

    private void ReplaceTicker(StartTicker? ticker) => Interlocked.Exchange(ref _ticker, ticker)?.Dispose();
}
