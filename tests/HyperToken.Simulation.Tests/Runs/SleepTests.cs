using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Search;
using HyperToken.Simulation.Tests.Support;

namespace HyperToken.Simulation.Tests.Runs;

/// <summary>Peers that sleep for longer than the others remember a stream in full, while new publishers appear.</summary>
public sealed class SleepTests
{
    private static readonly SleepOptions Long = new(0.3, TimeSpan.FromSeconds(70), TimeSpan.FromSeconds(400));
    private static readonly SimulationOptions Options = Fault.Quiet with { Peers = 30, Broadcasts = 24, Rate = 0.05, Sleep = Long };

    [Theory]
    [InlineData(Topology.Kademlia, false)]
    [InlineData(Topology.Kademlia, true)]
    [InlineData(Topology.Supernode, false)]
    [InlineData(Topology.Supernode, true)]
    public void Sleepers_miss_what_has_expired_and_repeat_nothing(Topology topology, bool isPausedVm)
    {
        var result = new GossipSimulator(Options with { Topology = topology, Sleep = Long with { IsPausedVm = isPausedVm } }).Run();

        Assert.Equal(0, result.DeliveredTwice);
        Assert.InRange(result.DeliveryRate!.Value, 0.7, 0.99);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 400)]
    public void Only_a_paused_virtual_machine_is_behind_afterwards(bool isPausedVm, int secondsBehind)
    {
        var (world, ledger) = Run(Options with { Sleep = Long with { IsPausedVm = isPausedVm } });

        Assert.All(world.Peers, peer =>
        {
            var isSleeper = world.Links.Sleep!.Includes(peer.Index);
            Assert.Equal(isSleeper ? secondsBehind : 0, (peer.Local!.Peer.TimeOrigin - DateTimeOffset.UnixEpoch).TotalSeconds);
            Assert.True(isPausedVm || isSleeper == ledger.NoticesOf(peer.Index).OfType<AbsenceNoticed>().Any());
        });
    }

    [Fact]
    public void The_links_to_sleepers_break_and_their_misses_are_explained()
    {
        var options = Options with { Broadcasts = 8, Duration = TimeSpan.FromSeconds(200) };
        var run = new SimulationRun(options, null, default);

        var result = run.Run();

        var sleepers = run.World.Peers.Where(peer => run.World.Links.Sleep!.Includes(peer.Index)).ToArray();
        Assert.All(
            run.World.Peers.Except(sleepers),
            peer => Assert.DoesNotContain(sleepers, sleeper => peer.Local!.Peer.Neighbours.Table.Trusts(sleeper.Contact.Id)
                && peer.Local.Peer.Neighbours.HasLink(sleeper.Contact.Id)));
        Assert.True(result.DeliveryRate < 1);
        Assert.Equal(0, result.UnexplainedMisses);
    }

    [Fact]
    public void The_search_finds_a_sleeper_that_is_not_told_and_an_alarm_without_a_cause()
    {
        var (world, ledger) = Run(Options);
        Assert.Empty(Found(world, ledger));

        var sleeper = world.Peers.First(peer => world.Links.Sleep!.Includes(peer.Index));
        var awake = world.Peers.First(peer => !world.Links.Sleep!.Includes(peer.Index));
        var notice = ledger.NoticesOf(sleeper.Index).OfType<AbsenceNoticed>().First();
        ((IPayloadObserver)ledger).PeerStarted(sleeper.Index, []);
        ((IPayloadObserver)ledger).Told(awake.Index, notice);

        Assert.Equal(["a peer that misses a message is told", "nobody is alarmed without a cause"], Found(world, ledger));
    }

    private static (SimulationWorld World, PayloadLedger Ledger) Run(SimulationOptions options)
    {
        var run = new SimulationRun(options, null, default);
        var ledger = new PayloadLedger(run.World);
        run.World.Observer = ledger;
        run.Run();
        return (run.World, ledger);
    }

    private static IEnumerable<string> Found(SimulationWorld world, PayloadLedger ledger)
    {
        var findings = new Findings(world.Options);
        AbsenceInvariants.Check(world, ledger, findings);
        return findings.All.Select(finding => finding.Invariant);
    }
}
