using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Search;

public sealed class BanRunTests
{
    [Fact]
    public void Bans_refuse_messages_and_keep_every_invariant()
    {
        BanRun[] runs = [.. Enumerable.Range(1, 12).Select(seed => new BanRun((ulong)seed, default))];

        Assert.Empty(runs.SelectMany(run => run.Run()));

        Assert.Contains(runs, run => run.Figures.Refused > 0 && run.Scenario.Churn is not null);
        Assert.Contains(runs, run => run.Figures.Refused > 0 && run.Scenario.Partition is not null);
        Assert.Contains(runs, run => run.Figures.Refused > 0 && run.Scenario.HasLeaves);
    }
}
