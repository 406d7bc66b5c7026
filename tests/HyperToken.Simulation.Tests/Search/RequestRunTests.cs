using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Search;

/// <summary>Requests among leaves, churn and partitions.</summary>
public sealed class RequestRunTests
{
    [Fact]
    public void Requests_should_end_truthfully_and_stay_private()
    {
        var runs = Enumerable.Range(1, 8).Select(seed => new RequestRun((ulong)seed, CancellationToken.None)).ToArray();

        Assert.Empty(runs.SelectMany(run => run.Run()).Select(finding => finding.ToString()));

        // The runs must reach what they check.
        var outcomes = runs.SelectMany(run => run.Log.All).SelectMany(request => request.Ends).Select(end => end.Outcome.Failure);
        Assert.Superset(
            new HashSet<RequestFailure?> { null, RequestFailure.NoRoute, RequestFailure.NoHandler, RequestFailure.TimedOut },
            outcomes.ToHashSet());
        Assert.Contains(runs, run => run.Log.Sealed > 0);
    }
}
