using System.Diagnostics;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings.Forms;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Measures;

/// <summary>Converts the measurements to a result.</summary>
internal static class ResultBuilder
{
    public static SimulationResult Build(SimulationWorld world, TimeSpan wall, bool isPartial)
    {
        var options = world.Options;
        var honest = world.Honest.ToArray();
        var traffic = world.TotalTraffic();

        var deliveries = world.Deliveries is null ? null : DeliveryStatistics.Of(world, honest);

        // "Per peer" means per expected delivery, that is, per receiving peer and broadcast.
        double? PerPeer(double count) => deliveries is { Expected: > 0 } ? count / deliveries.Expected : null;
        return new SimulationResult
        {
            Topology = options.Topology,
            Plan = options.EffectivePlan,
            Build = options.EffectiveBuild,
            Peers = options.Peers,
            Seed = options.Seed,
            Broadcasts = deliveries?.Broadcasts ?? 0,
            DeliveryRate = deliveries?.Rate,
            DeliveredWithin = deliveries?.RateWithin,
            UnexplainedMisses = deliveries?.UnexplainedMisses ?? 0,
            DeliveredTwice = traffic.DeliveredTwice,
            CopiesPerPeer = PerPeer(traffic.PayloadsReceived),
            PayloadsSentPerPeer = PerPeer(traffic.PayloadsSent),
            RepairPayloadsPerPeer = PerPeer(traffic.RepairsSent),
            ControlFramesPerPeer = PerPeer(traffic.ControlSent),
            ControlByKind = deliveries is not { Expected: > 0 }
                ? null
                : FramePurposes.ControlKinds.ToDictionary(EnumText.Write, kind => PerPeer(traffic.SentOf(kind))!.Value),
            DigestFramesPerPeer = PerPeer(traffic.DigestsSent),
            MessagesPerPeer = PerPeer(traffic.PayloadFramesSent + traffic.ControlSent),
            BytesPerPeer = PerPeer(traffic.PayloadBytes + traffic.ControlBytes),
            PayloadBytesPerPeer = PerPeer(traffic.PayloadBytes),
            ControlBytesPerPeer = PerPeer(traffic.ControlBytes),
            DigestBytesPerPeer = PerPeer(traffic.DigestBytes),
            ForwardLoad = deliveries is null ? null : Evenness.Of(honest.Select(peer => (long)peer.PayloadsSent)),
            Connections = Spread(honest.Select(peer => peer.Local!.Peer.Neighbours.Linked.Count)),
            Contacts = Spread(honest.Select(peer => peer.Local!.Peer.Neighbours.Table.Count)),
            Hops = traffic.Deliveries == 0 ? null : new Hops((double)traffic.HopsSum / traffic.Deliveries, traffic.HopsMax),
            LatencyMs = deliveries?.Latencies,
            LatencyCdf = deliveries?.LatencyCdf,
            Lookups = world.Lookups?.Figures(),
            Claims = world.Claims?.Figures(world),
            HostileContactsRate = HostileContactShare(world, honest),
            Roles = options.HasLeaves ? RoleStatistics.Of(world) : null,
            Events = world.Events,
            LoopSeconds = world.Loop.Elapsed.TotalSeconds,
            WallSeconds = wall.TotalSeconds,
            EventsPerSecond = world.Events / Math.Max(1e-9, world.Loop.Elapsed.TotalSeconds),
            PeakMemoryBytes = Process.GetCurrentProcess().PeakWorkingSet64,
            LargeLatencyMs = deliveries?.LargeLatencies,
            LookupLatencyMs = world.Lookups?.Latencies(),
            CrossRegion = options.Regions is null || deliveries is not { Expected: > 0 } ? null : new CrossRegionFigures(
                (double)traffic.CrossRegionBytesOf(FramePurpose.Payload) / deliveries.Expected,
                (double)traffic.CrossRegionBytesOf(FramePurpose.Control) / deliveries.Expected,
                (double)traffic.CrossRegionBytesOf(FramePurpose.Digest) / deliveries.Expected),
            SlowSupernodesRate = options.SlowLines is not null && Topologies.HasRoles(options.Topology)
                ? RoleStatistics.SlowSupernodeShare(world)
                : null,
            WireBytesPerPeer = PerPeer(traffic.WireBytes),
            Load = LoadStatistics.Of(world, honest, traffic),
            Light = LoadStatistics.OfLight(world, honest),
            Junk = options.Junk is null ? null : world.Validation?.Figures(),
            Channels = ChannelStatistics.Of(world, isLarge: false),
            LargeChannel = ChannelStatistics.Of(world, isLarge: true),
            Sends = world.Probes?.Figures(),
            TraceHash = TraceHashOf(world.Peers).ToString("x16"),
            IsPartial = isPartial,
        };
    }

    private static double? HostileContactShare(SimulationWorld world, SimulatedPeer[] honest)
    {
        if (world.Hostile is not { } hostile)
            return null;

        long all = 0, bad = 0;
        foreach (var peer in honest)
        {
            var table = peer.Local!.Peer.Neighbours.Table;
            all += table.Count;
            for (var bucket = table.LowestBucket; bucket < PeerId.Bits; bucket++)
            {
                foreach (ref readonly var entry in table.Bucket(bucket))
                {
                    if (hostile.Contains(world.Directory.IndexOf(entry.Contact.Id)))
                        bad++;
                }
            }
        }

        return all == 0 ? 0 : (double)bad / all;
    }

    private static MinAvgMax Spread(IEnumerable<int> values)
    {
        int min = int.MaxValue, max = 0, count = 0;
        long sum = 0;
        foreach (var value in values)
        {
            min = Math.Min(min, value);
            max = Math.Max(max, value);
            sum += value;
            count++;
        }

        return count == 0 ? new MinAvgMax(0, 0, 0) : new MinAvgMax(min, (double)sum / count, max);
    }

    /// <summary>Computes a hash of every event at every peer.</summary>
    public static ulong TraceHashOf(SimulatedPeer[] peers)
    {
        var traceHash = 0UL;
        foreach (var peer in peers.OrderBy(peer => peer.Contact.Id))
            traceHash = StatelessRandom.Mix(traceHash ^ peer.TraceHash);

        return traceHash;
    }
}
