using System.Buffers.Binary;
using System.Security.Cryptography;
using HyperToken.Overlay;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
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
        BringBackAll(world);
        run.Idle(RecoveryTime);

        // A keeper that has come back as a leaf still counts as silent.
        if (world.Alive.Any(peer => !peer.IsLeaf && peer.Local!.Peer.Features.AbsentKeepers.At(world.Loop.Now).Any()))
            run.Idle(AbsentKeepers.Retention);

        var duringFaults = Calls.Count;
        foreach (var isPut in (bool[])[false, true, false])
        {
            Array.ForEach(Names, name => Schedule(world, author, name, isPut, TimeSpan.Zero));
            run.Idle(CallTime);
        }

        return stop.IsCancellationRequested ? [] : Check(records, atRest: Calls[duringFaults..]);
    }

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("records"));
        bool Chance(int percent) => random.Next(100) < percent;
        int Between(int min, int max) => min + random.Next(max - min + 1);
        TimeSpan Seconds(int min, int max) => TimeSpan.FromSeconds(Between(min, max));

        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Auto, Topology.Supernode, Topology.Hybrid];
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topologies[random.Next(topologies.Length)],
            Peers = Chance(60) ? Between(4, 20) : Between(21, 50),
            Latency = new UniformLatency(SimulatedRecords.HostDelay, TimeSpan.FromMilliseconds(Between(20, 150))),
            Nat = Chance(60) ? Between(10, 60) / 100.0 : 0,
            Churn = Chance(60) ? new ChurnOptions(Seconds(40, 240), Seconds(0, 20)) : null,
            Partition = Chance(50)
                ? new PartitionOptions(Between(10, 60) / 100.0, Seconds(0, 30), Seconds(1, 90)) { IsOneWay = Chance(40) }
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

    /// <summary>Each peer gets all others as bootstrap peers. So do those whose own were down when they came back.</summary>
    private static void BringBackAll(SimulationWorld world)
    {
        Contact[] dialable = [.. world.Contacts.Where((_, index) => world.Firewalls?.IsBehindNat(index) != true)];
        foreach (var peer in world.Peers.Where(peer => !peer.IsUp || IsStranded(peer.Local!.Peer.Neighbours)))
        {
            if (peer.IsUp)
                world.Commands.Add(peer.Index, world.Loop.Now, PeerCommand.Crash.Instance);

            var join = new PeerCommand.Join(Array.FindAll(dialable, other => other != peer.Contact));
            world.Commands.Add(peer.Index, world.Loop.Now + TimeSpan.FromSeconds(1), join);
        }

        static bool IsStranded(PeerNeighbours neighbours) => neighbours is { Table.Count: 0, Role: null or { Supernodes.Count: 0 } };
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
