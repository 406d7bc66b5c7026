using System.Globalization;
using HyperToken.Links.Sockets;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Peers;
using HyperToken.Storage;

namespace HyperToken.Inspection;

/// <summary>Checks a peer's disks, file descriptors, certificate and neighbours, for metrics and <c>status</c>.</summary>
internal sealed record EnvironmentHealth(HyperTokenPeer Peer, PeerReport Report)
{
    private const int MaxSilent = 16;
    private const long LowDiskBytes = 64 << 20;
    private const double OpenFilesThreshold = 0.75;
    private static readonly TimeSpan CertificateWarning = TimeSpan.FromDays(14);

    public ClaimFileState? ClaimFile => Peer.Settings.ClaimsFile is { } path ? Peer.Extension.ClaimFiles.StateOf(path) : null;

    /// <summary>The free bytes on the disks under the peer's files.</summary>
    public IEnumerable<(string Kind, string Path, long FreeBytes)> Disks()
    {
        foreach (var (kind, path) in Report.LifeCycle.Disks.Select(PathOf).Prepend(("claims", Peer.Settings.ClaimsFile)))
        {
            if (path is not null && FreeBytesUnder(path) is { } free)
                yield return (kind, path, free);
        }
    }

    /// <summary>Up to <see cref="MaxSilent"/> neighbours that stopped answering without a goodbye, the shortest silence first.</summary>
    public IEnumerable<(PeerId Id, TimeSpan Silence)> SilentNeighbours()
    {
        var table = Report.Table;
        var suspects = Enumerable.Range(table.LowestBucket, PeerId.Bits - table.LowestBucket)
            .SelectMany(bucket => table.Bucket(bucket).ToArray())
            .Where(entry => entry.IsSuspect).Select(entry => (entry.Contact.Id, Silence: Report.Time - entry.LastSeen));
        var vanished = (Peer.Status?.Vanished() ?? []).Where(gone =>
            !table.Trusts(gone.Id) && Report.Links.All(link => link.Id != gone.Id));
        return suspects.Concat(vanished.Select(gone => (gone.Id, gone.Silence)))
            .DistinctBy(each => each.Id)
            .OrderBy(each => each.Silence)
            .Take(MaxSilent);
    }

    /// <summary>Describes each problem that needs an operator, with its remedy.</summary>
    public IEnumerable<string> Problems()
    {
        foreach (var disk in Report.LifeCycle.Disks.Where(each => each.IsFailing))
            yield return ProblemOf(disk);
        foreach (var disk in Report.LifeCycle.Disks.Where(each => each.IsShared))
            yield return disk.SharingWarning;

        if (ClaimFile?.Failure is { } claimFailure)
            yield return $"Its file of claims cannot be written, so new claims are in memory only. "
                + $"Free space on its disk, and do not restart it until then. {claimFailure}";

        foreach (var (_, path, free) in Disks().Where(disk => disk.FreeBytes < LowDiskBytes))
            yield return Text($"The disk under {path} has {free >> 20} MiB left. Free space there.");

        if (Peer.GetCertificateDates?.Invoke() is { } certificate && ProblemOf(certificate, DateTimeOffset.UtcNow) is { } problem)
            yield return problem;
        if (OpenFiles.Limit() is { } limit && OpenFiles.Count() is { } open && open > OpenFilesThreshold * limit)
            yield return Text(
                $"It has {open} of {limit} files open, and refuses connections near the limit. Raise ulimit -n or LimitNOFILE.");
        if (Peer.Memory.Authentication?.Admission.RecentMismatchAddress is { } stranger)
            yield return $"It has refused {stranger}, which uses another network secret. "
                + $"If that is one of yours, give both the same secrets and run 'hypertoken reload'.";

        foreach (var sentence in SubscriptionTroubles.Of(Report.Log, Peer.StallReason?.Invoke()))
            yield return sentence;

        if (Report.LineDelay >= FullLine.Delay)
            yield return FullLine.Describe(Report.Role?.Snapshot);
        if (Report.LatestLoss is { } loss && Report.Time - loss.At < LatestLoss.ShownFor)
            yield return loss.Description;
        if (Peer.OpenAccess is { } openAccess)
            yield return openAccess;
        if (Peer.MigrationTrouble is { } migration)
            yield return migration;
        if (Peer is { CountClients: not null, Settings: { ChecksPeers: false, Link.HasOnlyClusterAddress: true } }
            && Report.Links.FirstOrDefault(link => UrlDialler.CanDial(link.Address)) is { } entrance)
            yield return $"Its cluster is not closed: any peer that joins at {entrance.Address.Split('#')[0]} can read all rooms. "
                + "Set hypertoken.network-secret on all members.";
    }

    /// <summary>
    /// Describes an expired or expiring certificate; null otherwise. A short-lived certificate causes no warning until the last quarter of
    /// its validity.
    /// </summary>
    internal static string? ProblemOf(CertificateDates certificate, DateTimeOffset now)
    {
        var left = certificate.NotAfter - now;
        var state = left <= TimeSpan.Zero ? $"has expired at {certificate.NotAfter:u}, so clients and peers refuse it"
            : left < CertificateWarning && left < (certificate.NotAfter - certificate.NotBefore) / 4
                ? $"expires at {certificate.NotAfter:u}"
            : null;
        return state is null ? null : $"Its certificate {state}. Replace {certificate.Path} and its key; no restart is needed.";
    }

    private static string ProblemOf(DiskState disk) => disk switch
    {
        { Content: DiskState.Rooms } => $"It has changes of rooms only in memory, so do not stop it before they are saved. {disk.Fault}",
        { Hangs: true } => $"{disk.Fault} Publishing and subscriptions wait on this node. Repair the disk, or replace the node.",
        _ => $"Its message log cannot be written, so publishing fails. Free space on its disk; no restart is needed. {disk.Failure}",
    };

    /// <summary>Leaves out the path of a disk that hangs, because asking for its free space might hang too.</summary>
    private static (string Kind, string? Path) PathOf(DiskState disk) => (disk.Content, disk.Hangs ? null : disk.Path);

    private static long? FreeBytesUnder(string path)
    {
        try
        {
            var fullPath = Path.GetFullPath(path);
            return new DriveInfo(Directory.Exists(fullPath) ? fullPath : Path.GetDirectoryName(fullPath)!).AvailableFreeSpace;
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The file of a certificate, and the time in which it is valid.</summary>
internal sealed record CertificateDates(string Path, DateTimeOffset NotBefore, DateTimeOffset NotAfter);
