using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Records;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Requests;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Lets random peers ask each other, among leaves, churn and partitions. An outcome may be a failure then, but never a wrong one. Once the
/// network is at rest, every request has to end as its handler says.
/// </summary>
internal sealed class RequestRun(ulong seed, CancellationToken stop)
{
    private const int RequestsInEachPhase = 40;
    private const int LargeBytes = 100_000;

    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(40);

    /// <summary>Long enough for the keep-alives to find crashed peers, and for leaves to find new supernodes.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(120);

    private readonly RandomSource _random = new(seed ^ StatelessRandom.Salt("asking"));

    public SimulationOptions Scenario { get; } = LiveDefaults.ApplyTo(Draw(seed));

    public RequestLog Log { get; } = new();

    public IReadOnlyList<FaultFinding> Run()
    {
        var run = new SimulationRun(Scenario, progress: null, stop);
        var world = run.World;
        run.Build();
        world.Requests = Log;

        Schedule(world, over: FaultTime);
        run.Measure();
        run.Idle(FaultTime);
        Rejoining.Restart(world, Rejoining.IsStranded);
        run.Idle(RecoveryTime);
        if (world.Alive.Any(peer => peer.IsLeaf && HasLostAllKeepers(world, peer)))
            run.Idle(SignedRecord.MaxTimeToLive);

        var atRest = Schedule(world, over: TimeSpan.FromSeconds(1));
        run.Idle(3 * SimulatedRequest.Timeout);
        if (stop.IsCancellationRequested)
            return [];

        var findings = new Findings(Scenario);
        findings.Require(Log.Exposed == 0, "no peer on the way can read a request", $"{Log.Exposed} frames were readable");
        foreach (var request in Log.All.Where(each => each.AskedAt is not null))
            Check(request, world.Peers[request.Asker], findings);

        foreach (var request in atRest)
        {
            var outcomes = request.Ends.ConvertAll(end => end.Outcome.Failure);
            findings.Require(
                outcomes.SequenceEqual([request.Expected]), "at rest, a request ends as its handler says",
                $"{request}: {string.Join(", ", outcomes)} instead of {request.Expected?.ToString() ?? "an answer"}");
        }

        foreach (var peer in world.Alive)
            CheckNothingIsLeft(peer, findings);

        return findings.All;
    }

    private static void Check(SimulatedRequest request, SimulatedPeer asker, Findings findings)
    {
        findings.Require(!request.ArrivedChanged, "a request arrives unchanged", $"{request}");
        findings.Require(
            request.HandledBy.Distinct().Count() == request.HandledBy.Count, "a process handles a request at most once", $"{request}");

        var hasCrashed = !asker.IsUp || asker.UpSince > request.AskedAt;
        findings.Require(
            request.Ends.Count == 1 || (request.Ends.Count == 0 && hasCrashed), "a request ends once", $"{request}: {request.Ends.Count}");
        if (request.Ends is not [var (outcome, endedAt)])
            return;

        var isTrue = outcome.Failure switch
        {
            null => request.Expected is null && outcome.Payload.Span.SequenceEqual(request.Answer),
            RequestFailure.TimedOut => endedAt - request.AskedAt == SimulatedRequest.Timeout,
            RequestFailure.Failed or RequestFailure.NoHandler => outcome.Failure == request.Expected,
            _ => request.HandledBy.Count == 0,
        };
        findings.Require(isTrue, "the outcome of a request is true", $"{request}: {outcome.Failure?.ToString() ?? "an answer"}");
        findings.Require(endedAt - request.AskedAt <= SimulatedRequest.Timeout, "a request ends within its time-out", $"{request}");
    }

    /// <summary>Whether no server has a leaf's locate record. The leaf cannot be found then until it renews the record.</summary>
    private static bool HasLostAllKeepers(SimulationWorld world, SimulatedPeer leaf) =>
        !world.Alive.Any(peer => !peer.IsLeaf && peer.Local!.Peer.Features.Records.HasRecordOf(leaf.Contact.Id, world.Loop.Now));

    private static void CheckNothingIsLeft(SimulatedPeer peer, Findings findings)
    {
        var features = peer.Local!.Peer.Features;
        var left = features.Requests.OwnCount + features.Requests.IncomingCount + features.DirectRouter.Count;
        findings.Require(left == 0, "ended requests leave nothing behind", $"peer {peer.Index} has {left}");
    }

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("requests"));
        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Auto, Topology.Supernode, Topology.Hybrid];
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topologies[random.Next(topologies.Length)],
            Peers = random.Between(8, 60),
            Nat = random.Chance(70) ? random.Between(10, 75) / 100.0 : 0,
            Churn = random.Chance(60) ? new ChurnOptions(random.Seconds(20, 120), random.Seconds(0, 15)) : null,
            Partition = random.Chance(50)
                ? new PartitionOptions(random.Between(10, 60) / 100.0, random.Seconds(0, 15), random.Seconds(1, 25))
                {
                    IsOneWay = random.Chance(40),
                }
                : null,
            Broadcasts = 2,
            Rate = 1 / FaultTime.TotalSeconds,
            Duration = FaultTime + TimeSpan.FromSeconds(1),
        };
    }

    /// <summary>
    /// A third of the requests repeat a pair, so that keys and ways back are used again after the faults have outdated them.
    /// </summary>
    private SimulatedRequest[] Schedule(SimulationWorld world, TimeSpan over)
    {
        var peers = world.Alive.Select(peer => peer.Index).ToArray();
        var first = Log.All.Count;
        for (var number = first; number < first + RequestsInEachPhase && peers.Length > 1; number++)
        {
            _random.Shuffle(peers.AsSpan());
            var earlier = number > 0 && _random.Next(3) == 0 ? Log.All[_random.Next(number)] : null;
            var isRepeated = earlier is not null && peers.Contains(earlier.Asker) && peers.Contains(earlier.Target);
            var request = DrawRequest(number, isRepeated ? earlier!.Target : peers[0], isRepeated ? earlier!.Asker : peers[1]);
            Log.All.Add(request);
            world.Commands.Add(request.Asker, world.Loop.Now + (over * (_random.Next(1_000) / 1_000.0)), new PeerCommand.Ask(request));
        }

        return [.. Log.All.Skip(first)];
    }

    private SimulatedRequest DrawRequest(int number, int asker, int target) => new()
    {
        Number = number,
        Asker = asker,
        Target = target,
        RequestBytes = _random.Next(10) == 0 ? LargeBytes : _random.Next(500),
        AnswerBytes = _random.Next(10) == 0 ? LargeBytes : _random.Next(500),
        Response = _random.Next(10) switch
        {
            0 => RequestPart.NoHandler,
            1 => RequestPart.Failed,
            _ => RequestPart.Answer,
        },
        HandlerTime = _random.Next(20) == 0 ? SimulatedRequest.Timeout * 1.5 : TimeSpan.FromMilliseconds(100 + _random.Next(2_000)),
    };
}
