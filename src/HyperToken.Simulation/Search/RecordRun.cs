using System.Buffers.Binary;
using System.Security.Cryptography;
using HyperToken.Overlay;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Records;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Lets random peers put and get a few records of one author, among leaves, churn and partitions. Then all peers come back, and every call
/// has to get its verdict.
/// </summary>
internal sealed class RecordRun(ulong seed, CancellationToken stop)
{
    private const int CallsDuringFaults = 90;

    private static readonly string[] Names = ["status", "profile", "game"];
    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(120);

    /// <summary>Longer than the longest pause of a keeper that fails to catch up.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(150);

    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(20);

    private readonly RandomSource _random = new(seed ^ StatelessRandom.Salt("record calls"));

    public SimulationOptions Scenario { get; } = LiveDefaults.ApplyTo(Draw(seed));

    public List<RecordCall> Calls { get; } = [];

    public IReadOnlyList<FaultFinding> Run()
    {
        using var author = CreateAuthor();
        var run = new SimulationRun(Scenario, progress: null, stop);
        var world = run.World;
        var records = world.Records = new SimulatedRecords(world);
        run.Build();

        for (var i = 0; i < CallsDuringFaults; i++)
        {
            var name = Names[_random.Next(Names.Length)];
            Schedule(world, author, name, isPut: _random.Next(3) == 0, after: FaultTime * _random.Next(1_000) / 1_000);
        }

        var faultsEnd = world.Loop.Now + FaultTime;
        run.Measure();
        run.Idle(Instant.Max(faultsEnd, Scenario.Churn is null ? faultsEnd : run.LatestEnd) - world.Loop.Now);
        Rejoining.Restart(world, peer => !peer.IsUp || Rejoining.IsStranded(peer));
        run.Idle(RecoveryTime);

        // A keeper that has come back as a leaf still counts as silent. So does one that steps down during the first wait.
        for (var waits = 0; waits < 2 && world.Alive.Any(peer => MissesKeepers(peer, world.Loop.Now)); waits++)
            run.Idle(AbsentKeepers.Retention);

        var duringFaults = Calls.Count;
        foreach (var isPut in (bool[])[false, true, false])
        {
            Array.ForEach(Names, name => Schedule(world, author, name, isPut, TimeSpan.Zero));
            run.Idle(CallTime);
        }

        return stop.IsCancellationRequested ? [] : Check(records, atRest: Calls[duringFaults..]);
    }

    private static bool MissesKeepers(SimulatedPeer peer, Instant now) =>
        peer is { IsLeaf: false, Local.Peer.Features.AbsentKeepers: var absent }
        && (absent.At(now).Any() || absent.SupernodesAt(now).Any());

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("records"));
        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Auto, Topology.Supernode, Topology.Hybrid];
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topologies[random.Next(topologies.Length)],
            Peers = random.Chance(60) ? random.Between(4, 20) : random.Between(21, 50),
            Latency = new UniformLatency(SimulatedRecords.HostDelay, TimeSpan.FromMilliseconds(random.Between(20, 150))),
            Nat = random.Chance(60) ? random.Between(10, 60) / 100.0 : 0,
            Churn = random.Chance(60) ? new ChurnOptions(random.Seconds(40, 240), random.Seconds(0, 20)) : null,
            Partition = random.Chance(50)
                ? new PartitionOptions(random.Between(10, 60) / 100.0, random.Seconds(0, 30), random.Seconds(1, 90))
                {
                    IsOneWay = random.Chance(40),
                }
                : null,

            // Churn and the partition belong to the phase of broadcasts, which two of them stretch over the time of the calls.
            Broadcasts = 2,
            Rate = 1 / FaultTime.TotalSeconds,
            Duration = FaultTime + TimeSpan.FromSeconds(1),
        };
    }

    /// <summary>The author's id chooses the keepers, so the random seed has to determine it.</summary>
    private KeyPair CreateAuthor()
    {
        var secret = PeerId.Derive(seed ^ StatelessRandom.Salt("record author"), 0).ToByteArray();

        // That keeps the number below the order of the curve.
        secret[0] >>= 1;
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = secret });
        return KeyPair.Import(key.ExportPkcs8PrivateKey());
    }

    private void Schedule(SimulationWorld world, KeyPair author, string name, bool isPut, TimeSpan after)
    {
        var value = new byte[sizeof(int) + _random.Next(1_000)];
        BinaryPrimitives.WriteInt32BigEndian(value, Calls.Count);
        var lifetime = _random.Next(3) == 0 ? Claim.MinLifetime : TimeSpan.FromHours(1 + _random.Next(1_000));
        var call = new RecordCall(
            Calls.Count,
            _random.Next(Scenario.Peers),
            isPut ? NamedRecordCall.Put(author, name, value, lifetime) : NamedRecordCall.Get(author.Id, name));
        Calls.Add(call);
        world.Records!.Schedule(call, world.Loop.Now + after);
    }

    private IReadOnlyList<FaultFinding> Check(SimulatedRecords records, List<RecordCall> atRest)
    {
        var findings = new Findings(Scenario);
        var begun = Calls.FindAll(call => call.BegunAt != Instant.Never);
        foreach (var history in begun.GroupBy(call => call.Call.Name))
            new RecordInvariants([.. history], findings).Check();

        findings.Require(records.Alarms == 0, "records raise no alarm", $"{records.Alarms} alarms");
        foreach (var call in begun)
            findings.Require(call.EndedAt != Instant.Never, "every put and get ends", $"{call}");
        foreach (var call in atRest)
        {
            var isDecided = call.Result is { Verdict: not ClaimVerdict.Undecided };
            findings.Require(isDecided, "at rest, every put and get has a verdict", $"{call}: {call.Result?.Reason}");
        }

        return findings.All;
    }
}
