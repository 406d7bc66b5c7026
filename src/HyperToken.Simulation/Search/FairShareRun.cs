using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Runs a small random network with unequal lines, in which one publisher offers more than they can carry. Light publishers must be
/// neither refused nor held up by it.
/// </summary>
internal sealed class FairShareRun(ulong seed, CancellationToken stop)
{
    private const int Seconds = 20;

    private const double MillisecondsWithoutQueues = 2_000;

    public SimulationOptions Scenario { get; } = LiveDefaults.ApplyTo(Draw(seed));

    /// <summary>
    /// Nothing overtakes the message that a link is writing. All links of the slowest line may be writing one, and so share the
    /// line.
    /// </summary>
    private double MillisecondsBehindHeavyMessages =>
        1_000.0 * (Scenario.Peers - 1) * Scenario.Size / Scenario.Bandwidth!.Value;

    public IReadOnlyList<FaultFinding> Run()
    {
        var result = new SimulationRun(Scenario, progress: null, stop).Run();
        if (stop.IsCancellationRequested)
            return [];

        var findings = new Findings(Scenario);
        var (calls, unpublished, fromCall) = result.Light!;
        findings.Require(unpublished == 0, "a light publisher is never refused", $"{unpublished} of {calls} calls were");

        // A message that has to be repaired, as when a supernode steps down, waits as long as a heavy one. So this is not the p99.
        var limit = MillisecondsWithoutQueues + MillisecondsBehindHeavyMessages;
        findings.Require(fromCall?.P90 <= limit, "light messages pass a heavy one's", $"their p90 is {fromCall?.P90:0} ms, not {limit:0}");
        findings.Require(result.UnexplainedMisses == 0, "full lines lose nothing", $"{result.UnexplainedMisses} deliveries are missing");
        return findings.All;
    }

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("shares"));

        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Supernode, Topology.Hybrid];
        var topology = topologies[random.Next(topologies.Length)];
        var peers = random.Between(4, 40);
        var size = random.Between(4_000, 24_000);

        // A supernode sends a copy to each of its leaves.
        var copies = Topologies.HasRoles(topology) ? Math.Max(1, peers / 5) : 1;
        var carried = random.Between(100, 200) * 1_000;
        var rate = Math.Round(random.Between(150, 400) / 100.0 * carried / size, 2);
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topology,
            Peers = peers,
            DialCost = true,
            MaxLinks = SimulationOptions.LiveMaxLinks,
            Bandwidth = copies * carried,
            MaxBandwidth = copies * carried * random.Between(1, 4),
            Publishers = 1,
            Size = size,
            Rate = rate,
            Broadcasts = (int)(rate * Seconds),
            Light = new LightPublisherOptions(random.Between(1, Math.Min(10, peers - 1)), random.Between(2, 10) / 10.0),
            Duration = TimeSpan.FromMinutes(5),
        };
    }
}
