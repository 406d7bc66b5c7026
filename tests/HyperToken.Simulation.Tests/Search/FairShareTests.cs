using System.Globalization;
using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Search;

public sealed class FairShareTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void No_heavy_publisher_should_hold_up_the_light_ones()
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_SHARE_SEEDS") ?? "20", CultureInfo.InvariantCulture);

        var findings = Enumerable.Range(101, count).AsParallel().SelectMany(seed => new FairShareRun((ulong)seed, default).Run()).ToArray();

        Assert.True(findings is [], string.Join('\n', findings.Select(finding => finding.ToString())));
    }
}
