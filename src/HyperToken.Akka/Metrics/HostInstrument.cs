using HyperToken.Inspection;

namespace HyperToken.Metrics;

/// <summary>Defines a metric of a peer's environment, such as its process or its disks.</summary>
internal sealed record HostInstrument(
    InstrumentKind Kind, string Name, string Unit, string Description, Func<HostHealth, IEnumerable<Reading>> Read)
    : Instrument<HostHealth>(Kind, Name, Unit, Description, Read)
{
    public static readonly IReadOnlyList<HostInstrument> All =
    [
        new(InstrumentKind.Gauge, "hypertoken.info", "{peer}", "Always 1. Its labels give the name and version of the process.",
            host =>
                [new Reading(1, [new("name", host.Peer.Status?.Name ?? Environment.MachineName), new("version", NetworkStatus.Version)])]),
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
        new(InstrumentKind.Gauge, "hypertoken.disk.free", "By", "Free space on the disks that hold the claim file and the log file.",
            host => host.Disks().Select(disk => new Reading(disk.FreeBytes, "hypertoken.file", disk.Kind))),
        new(
            InstrumentKind.Counter,
            "hypertoken.claim.file.failures",
            "{failure}",
            "Failed reads and writes of the claim file. Not reported without a claim file.",
            host => host.ClaimFile is { } file ? [file.FailureCount] : []),
        new(
            InstrumentKind.Gauge,
            "hypertoken.certificate.remaining",
            "d",
            "Time until the HTTPS certificate expires. Not reported without a certificate.",
            host => host.Peer.GetCertificateDates?.Invoke() is { } certificate
                ? [(certificate.NotAfter - DateTimeOffset.UtcNow).TotalDays]
                : []),
        new(
            InstrumentKind.Counter,
            "hypertoken.handshake.other_secret",
            "{handshake}",
            "Handshakes that failed because the two sides have different network secrets.",
            host => [host.Peer.Memory.Authentication?.Admission.SecretMismatches ?? 0]),
        new(
            InstrumentKind.Gauge,
            "hypertoken.neighbour.silence",
            "s",
            "Time since a neighbour stopped responding without leaving gracefully, for up to 16 neighbours.",
            host => host.SilentNeighbours().Select(each =>
                new Reading(each.Silence.TotalSeconds, "hypertoken.neighbour.id", each.Id.ShortId))),
    ];
}
