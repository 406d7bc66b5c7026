using HyperToken.Inspection;

namespace HyperToken.Operations;

/// <summary>Defines a metric of a peer's environment, such as its process or its disks.</summary>
internal sealed record EnvironmentInstrument(
    InstrumentKind Kind, string Name, string Unit, string Description, Func<EnvironmentHealth, IEnumerable<Reading>> Read)
    : Instrument<EnvironmentHealth>(Kind, Name, Unit, Description, Read)
{
    public static readonly IReadOnlyList<EnvironmentInstrument> All =
    [
        new(InstrumentKind.Gauge, "hypertoken.info", "{peer}", "Always 1. Its labels give the name and version of the process.",
            health =>
            [
                new Reading(
                    1,
                    [new("name", NetworkStatus.Of(health.Peer)?.Name ?? Environment.MachineName), new("version", NetworkStatus.Version)]),
            ]),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.files.open",
            "{file}",
            "Open file descriptors of the process. Not reported on Windows.",
            _ => OpenFiles.Count() is { } open ? [open] : []),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.files.limit",
            "{file}",
            "The process's limit on open file descriptors. Not reported on Windows.",
            _ => OpenFiles.Limit() is { } limit ? [Math.Min(limit, int.MaxValue)] : []),
        new(InstrumentKind.Gauge, "hypertoken.line.delay", "s", "The longest that broadcasts have waited for the peer's line lately.",
            health => [health.Report.LineDelay.TotalSeconds]),
        new(InstrumentKind.Gauge, "hypertoken.disk.free", "By", "Free space on the disks of the claim file, the log file and the rooms.",
            health => health.Disks().Select(disk => new Reading(disk.FreeBytes, "hypertoken.file", disk.Kind))),
        new(
            InstrumentKind.Gauge,
            "hypertoken.disk.failing",
            "{disk}",
            "1 while the disk of the log file or of the rooms hangs or cannot be written, otherwise 0.",
            health => health.Report.LifeCycle.Disks.Select(disk =>
                new Reading(disk.IsFailing ? 1 : 0, [new("hypertoken.file", disk.Content), new("hypertoken.path", disk.Path)]))),
        new(
            InstrumentKind.Counter,
            "hypertoken.claim.file.failures",
            "{failure}",
            "Failed reads and writes of the claim file. Not reported without a claim file.",
            health => health.ClaimFile is { } file ? [file.FailureCount] : []),
        new(InstrumentKind.Gauge, "hypertoken.claim.store.keys", "{key}", "Keys for which this peer stores claims or a record.",
            health => health.Report.Claims is { } claims ? [claims.Keys] : []),
        new(
            InstrumentKind.Gauge,
            "hypertoken.claim.store.fill",
            "1",
            "The part of its store of claims that is in use, by its limits and its disk. From 1 on, it refuses new claims.",
            health => health.Report.Claims is { } claims ? [claims.Room == 0 ? Math.Max(1, claims.Fill) : claims.Fill] : []),
        new(
            InstrumentKind.Gauge,
            "hypertoken.certificate.remaining",
            "d",
            "Time until the HTTPS certificate expires. Not reported without a certificate.",
            health => health.Certificate is { } certificate ? [(certificate.NotAfter - DateTimeOffset.UtcNow).TotalDays] : []),
        new(
            InstrumentKind.Counter,
            "hypertoken.handshake.other_secret",
            "{handshake}",
            "Handshakes that failed because the two sides have different network secrets.",
            health => [health.Peer.Connections.Admission?.SecretMismatches ?? 0]),
        new(
            InstrumentKind.Counter,
            "hypertoken.handshake.other_network",
            "{handshake}",
            "Handshakes that failed because the networks of the two sides have different names.",
            health => [health.Peer.Connections.Admission?.NameMismatches ?? 0]),
        new(
            InstrumentKind.Counter,
            "hypertoken.handshake.banned",
            "{handshake}",
            "Handshakes that this peer has refused because it has banned the other side.",
            health => [health.Peer.Connections.Admission?.BannedHandshakes ?? 0]),
        new(
            InstrumentKind.Gauge,
            "hypertoken.neighbour.silence",
            "s",
            "Time since a neighbour stopped responding without leaving gracefully, for up to 16 neighbours.",
            health => health.SilentNeighbours().Select(each =>
                new Reading(each.Silence.TotalSeconds, "hypertoken.neighbour.id", each.Id.ShortId))),
    ];
}
