using HyperToken.Simulation.Upkeep;

namespace HyperToken.Simulation.Tests.Runs;

/// <summary>The limits are a little above the figures of RESULTS.md, and below what any one of the savings would add.</summary>
public sealed class UpkeepTests
{
    [Fact]
    public void An_idle_leaf_should_cost_little() => Assert.InRange(UpkeepRun.IdleLeafBehindNat().Total.Bytes, 100, 230);

    [Fact]
    public void An_idle_server_should_cost_little() => Assert.InRange(UpkeepRun.IdleServer().Total.Bytes, 100, 350);
}
