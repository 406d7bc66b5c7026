using HyperToken.Inspection;

namespace HyperToken.Metrics;

/// <summary>Describes how something around a peer is measured.</summary>
internal sealed record HostInstrument(InstrumentKind Kind, string Name, string Unit, string Description, Func<HostState, IEnumerable<Reading>> Read)
    : Instrument<HostState>(Kind, Name, Unit, Description, Read)
{
    /// <summary>All instruments of this kind.</summary>
    public static readonly IReadOnlyList<HostInstrument> All =
    [
        new(InstrumentKind.Gauge, "hypertoken.info", "{peer}", "Always 1, with the name and the version of the process.",
            host => [new Reading(1, [new("name", host.Peer.Status?.Name ?? Environment.MachineName), new("version", NetworkStatus.Version)])]),
        new(InstrumentKind.UpDownCounter, "hypertoken.files.open", "{file}", "File descriptors that the process holds; nothing on Windows.",
            _ => OpenFiles.Count() is { } open ? [open] : []),
        new(InstrumentKind.UpDownCounter, "hypertoken.files.limit", "{file}", "File descriptors that the process may hold; nothing on Windows.",
            _ => OpenFiles.Limit() is { } limit ? [Math.Min(limit, int.MaxValue)] : []),
        new(InstrumentKind.Gauge, "hypertoken.disk.free", "By", "Free space on the disks under the file of claims and the log file.",
            host => host.Disks().Select(disk => new Reading(disk.FreeBytes, "hypertoken.file", disk.Kind))),
        new(InstrumentKind.Counter, "hypertoken.claim.file.failures", "{failure}", "Reads and writes of the file of claims that have failed; nothing without one.",
            host => host.ClaimFile is { } file ? [file.Failures] : []),
        new(InstrumentKind.Gauge, "hypertoken.certificate.remaining", "d", "Time until the certificate for HTTPS expires; nothing without one.",
            host => host.Peer.Certificate?.Invoke() is { } certificate ? [(certificate.NotAfter - DateTimeOffset.UtcNow).TotalDays] : []),
        new(InstrumentKind.Counter, "hypertoken.handshake.other_secret", "{handshake}", "Handshakes that failed because the two sides have different network secrets.",
            host => [host.Peer.Memory.Authentication?.Admission.OtherSecrets ?? 0]),
        new(InstrumentKind.Gauge, "hypertoken.neighbour.silence", "s", "Time since a neighbour stopped answering without a goodbye, for up to 16 of them.",
            host => host.SilentNeighbours().Select(each => new Reading(each.Silence.TotalSeconds, "hypertoken.neighbour.id", each.Id.ShortId))),
    ];
}
