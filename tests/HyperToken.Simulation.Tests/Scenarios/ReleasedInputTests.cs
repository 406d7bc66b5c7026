using HyperToken.Simulation.Options.Files;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Simulation.Tests.Scenarios;

/// <summary>The scenarios, latency matrices and churn traces of every release are read whole.</summary>
public sealed class ReleasedInputTests
{
    [Theory]
    [MemberData(nameof(ReleasedFiles.Since), "77d5c31", MemberType = typeof(ReleasedFiles))]
    public void Scenarios_should_give_their_runs(string commit)
    {
        using var files = new ReleasedFiles(commit);

        var scenarios = Directory.GetFiles(files.PathOf("scenarios")).Select(Scenario.Load).ToDictionary(scenario => scenario.Name);

        Assert.All(scenarios.Values, scenario => Assert.NotEmpty(scenario.ToRuns()));
        var runs = scenarios["tree-crash"].ToRuns();
        Assert.Equal([1, 2, 3, 4, 5, 1, 2, 3], runs.Select(run => (int)run.Options.Seed));
        Assert.All(runs, run => Assert.Equal((10_000, 0.5), (run.Options.Peers, run.Options.Crash)));
        Assert.All(runs, run => Assert.NotEmpty(run.Expected.Limits));
    }

    [Theory]
    [MemberData(nameof(ReleasedFiles.Since), "5c140d6a", MemberType = typeof(ReleasedFiles))]
    public void A_latency_matrix_should_give_half_of_each_round_trip(string commit)
    {
        using var files = new ReleasedFiles(commit);

        var matrix = MeasuredLatency.Read(files.PathOf("azure-regions.csv"));

        var places = Enumerable.Range(0, matrix.Micros.GetLength(0));
        var roundTrips = places.SelectMany(from => places.Where(to => to != from).Select(to => 2 * matrix.Micros[from, to] / 1000));
        Assert.Equal([74, 174, 153, 73, 121, 85, 172, 120, 187, 152, 87, 191], roundTrips);
        Assert.Empty(matrix.Warnings);
    }

    [Theory]
    [MemberData(nameof(ReleasedFiles.Since), "5c140d6a", MemberType = typeof(ReleasedFiles))]
    public void A_churn_trace_should_give_each_absence(string commit)
    {
        using var files = new ReleasedFiles(commit);

        var trace = ChurnTrace.Read(files.PathOf("restarts.csv"));

        var absences = Enumerable.Range(0, 5).SelectMany(trace.AbsencesOf).ToArray();
        Assert.Equal([(1, 0.5), (2, 2.5), (3, 4.5), (4, 1)], absences.Select(absence => (absence.Peer, absence.Leaves.TotalSeconds)));
        Assert.Equal([2, 4, 6], absences[..3].Select(absence => absence.Returns.TotalSeconds));
        Assert.Empty(trace.Warnings);
    }
}
