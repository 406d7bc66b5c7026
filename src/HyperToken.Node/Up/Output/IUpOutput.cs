using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Up.Output;

/// <summary>The output of <c>hypertoken up</c>. Calls may come from any thread.</summary>
internal interface IUpOutput : IAsyncDisposable
{
    /// <summary>Shows how many peers have joined, at most until <c>ShowStatistics</c> is called.</summary>
    void ShowStartProgress(StartProgress progress);

    /// <summary>Shows the statistics of the running network from now on.</summary>
    void ShowStatistics(Func<int> livePeers, BroadcastTotals totals);

    void Report(ProgramEvent programEvent);
}
