using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Search;

/// <summary>Channels among NAT, crashes, churn, partitions and hostile peers.</summary>
public sealed class ChannelRunTests
{
    [Fact]
    public void Members_should_get_all_messages_see_each_other_and_leave_nothing_behind()
    {
        var runs = Enumerable.Range(1, 8).Select(seed => new ChannelRun((ulong)seed, CancellationToken.None)).ToArray();

        Assert.Empty(runs.SelectMany(run => run.Run()).Select(finding => finding.ToString()));

        // The runs must reach what they check.
        Assert.Contains(runs, run => run.Figures!.LatencyMs?.Max > 1_000);
    }

    /// <summary>In this run, a member leaves and joins again while digests are on their way to it.</summary>
    [Fact]
    public void A_member_that_comes_back_at_once_should_not_be_forgotten() =>
        Assert.Empty(new ChannelRun(seed: 183, CancellationToken.None).Run());
}
