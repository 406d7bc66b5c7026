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

    /// <summary>One of two supernodes bans the other, and a partition takes their only leaf from it.</summary>
    [Fact]
    public void A_leaf_returns_to_a_supernode_that_its_other_one_cannot_reach() => Assert.Empty(new BanRun(859, default).Run());
}
