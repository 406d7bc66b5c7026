using HyperToken.Overlay;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Peer;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Records;

/// <summary>
/// Hosts the application's records at all peers of a simulation with one thread, as a live peer's actor does. Each peer has a wall clock
/// that is a little wrong. Unless it is behind NAT, it has a file that outlives its crashes.
/// </summary>
internal sealed class SimulatedRecords(SimulationWorld world)
{
    /// <summary>Two clocks then differ by no more than claims tolerate.</summary>
    public static readonly TimeSpan MaxClockError = ConflictAnnouncer.MaxClockSkew / 2;

    /// <summary>The delay of a file. It must be at least the shortest latency, because no event can be scheduled sooner.</summary>
    public static readonly TimeSpan HostDelay = TimeSpan.FromMilliseconds(10);

    private readonly ulong _seed = world.Options.Seed ^ StatelessRandom.Salt("clocks");
    private readonly Dictionary<int, Host> _hosts = [];

    /// <summary>The number of contradictions that peers have reported to their applications.</summary>
    public int Alarms { get; private set; }

    /// <summary>The date by a right clock. It begins late enough for a wrong one to stay after 1970.</summary>
    public static DateTimeOffset DateOf(Instant now) => now.ToDate(DateTimeOffset.UnixEpoch.AddDays(1));

    public void OnStarted(SimulatedPeer peer, Instant now)
    {
        var earlier = _hosts.GetValueOrDefault(peer.Index);
        foreach (var lost in earlier?.Running.Values.AsEnumerable() ?? [])
            lost.EndedAt = now;

        var hasFile = world.Firewalls?.IsBehindNat(peer.Index) != true;
        var host = _hosts[peer.Index] = new Host(hasFile ? earlier?.Table ?? new() { IsOnDisk = true } : new());
        var error = StatelessRandom.Below(StatelessRandom.Bits(_seed, (ulong)peer.Index, (ulong)now.Micros), 2_000) - 1_000;
        peer.Local!.Peer.TimeOrigin = DateOf(Instant.Zero) + (MaxClockError * error / 1_000);
        var hosting = new ClaimHosting { Store = new ClaimStore(host.Table, world.Settings.Claims) };
        peer.Local.Handle(new HostCommand.HostClaims(hosting), now);
    }

    public void Schedule(RecordCall call, Instant at) => Schedule(call.Peer, at, (peer, now) => Begin(call, peer, now));

    public void OnSignal(SimulatedPeer peer, PeerSignal signal, Instant now)
    {
        var host = _hosts[peer.Index];
        switch (signal)
        {
            case JoinCompleted when !host.HasJoined && peer.Local!.Peer.Self.IsDialable:
                host.HasJoined = true;
                Schedule(peer.Index, now + HostDelay, (same, later) => same.Local!.Handle(new HostCommand.CatchUpOnClaims(), later));
                break;
            case ClaimBatch batch:
                batch.Run();
                var done = new ClaimBatchDone(batch, IsCommitted: true);
                Schedule(peer.Index, now + HostDelay, (same, later) => same.Local!.Handle(done, later));
                break;
            case ClaimCompleted completed:
                var call = host.Running.Remove(completed.Number, out var running) ? running : host.Starting!;
                call.Result = completed.Result;
                call.EndedAt = now;
                break;
            case ClaimConflict:
                Alarms++;
                break;
        }
    }

    private void Schedule(int peer, Instant at, Action<SimulatedPeer, Instant> input) =>
        world.Commands.Add(peer, at, new PeerCommand.Call((host, now) =>
        {
            if (host.IsUp)
                input(host, now);
        }));

    private void Begin(RecordCall call, SimulatedPeer peer, Instant now)
    {
        // A peer without neighbours may have its result before the call returns.
        var host = _hosts[peer.Index];
        call.BegunAt = now;
        host.Starting = call;
        var number = peer.Local!.AskKeepers(call.Call, now);
        host.Starting = null;
        if (call.Result is null)
            host.Running.Add(number, call);
    }

    /// <summary>One process of a peer.</summary>
    private sealed record Host(MemoryClaimTable Table)
    {
        public Dictionary<uint, RecordCall> Running { get; } = [];

        public RecordCall? Starting { get; set; }

        public bool HasJoined { get; set; }
    }
}
