using System.Globalization;
using HyperToken.Actors;
using HyperToken.Inspection;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Peers;
using HyperToken.Storage;
using HyperToken.TopicHosts;

namespace HyperToken.Operations;

/// <summary>Checks a peer's disks, file descriptors, certificate and neighbours, for metrics and <c>status</c>.</summary>
internal sealed record EnvironmentHealth(HyperTokenPeer Peer, PeerReport Report)
{
    private const int MaxSilent = 16;
    private const long LowDiskBytes = 64 << 20;
    private const double OpenFilesThreshold = 0.75;

    public ClaimFile? ClaimFile => Peer.ClaimFile;

    public CertificateDates? Certificate =>
        Report.Sections.OfType<IRelaySection>().Select(relay => relay.Certificate).LastOrDefault(dates => dates is not null);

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
        var vanished = (NetworkStatus.Of(Peer)?.Vanished() ?? []).Where(gone =>
            !table.Trusts(gone.Id) && Report.Links.All(link => link.Id != gone.Id));
        return suspects.Concat(vanished.Select(gone => (gone.Id, gone.Silence)))
            .DistinctBy(each => each.Id)
            .OrderBy(each => each.Silence)
            .Take(MaxSilent);
    }

    /// <summary>
    /// Lists the node's conditions that need an operator, and adds what only a measurement shows. That may wait for a disk, so no actor or
    /// probe does it.
    /// </summary>
    public IEnumerable<string> Problems()
    {
        foreach (var condition in Report.LifeCycle.Conditions.Where(condition => condition.IsTrouble))
            yield return condition.Text;

        if (ClaimFile?.Failure is { } claimFailure)
            yield return $"Its file of claims cannot be written, so it refuses new claims. Free space on its disk. {claimFailure}";
        else if (Report.Claims is { } claims && (claims.Fill >= ClaimAccounts.NearlyFull || claims.Room == 0))
            yield return DescribeFill(claims);

        foreach (var (_, path, free) in Disks().Where(disk => disk.FreeBytes < LowDiskBytes))
            yield return Text($"The disk under {path} has {free >> 20} MiB left. Free space there.");

        if (Certificate?.ProblemAt(DateTimeOffset.UtcNow) is { } problem)
            yield return problem;
        if (OpenFiles.Limit() is { } limit && OpenFiles.Count() is { } open && open > OpenFilesThreshold * limit)
            yield return Text(
                $"It has {open} of {limit} files open, and refuses connections near the limit. Raise ulimit -n or LimitNOFILE.");
        if (Peer.Connections.Admission?.RecentMismatchAddress is { } stranger)
            yield return $"It has refused {stranger}, which uses another network secret. "
                + $"If that is one of yours, give both the same secrets and run 'hypertoken reload'.";

        foreach (var sentence in SubscriptionTroubles.Of(Report.Log, Report.LifeCycle.TextOf(ConditionSource.Subscriber)))
            yield return sentence;

        if (Report.LineDelay >= FullLine.Delay)
            yield return FullLine.Describe(Report.Role?.Snapshot);
        if (Report.LatestLoss is { } loss && Report.Time - loss.At < LatestLoss.ShownFor)
            yield return loss.Description;
    }

    private string DescribeFill(StoreFigures claims)
    {
        var limits = Peer.Settings.Peer.Claims;
        var state = claims.Room == 0 ? "is full, and refuses new ones" : Text($"is {Math.Floor(100 * claims.Fill)} % full");
        var remedy = claims.Keys >= ClaimAccounts.NearlyFull * limits.MaxKeys ? "Raise hypertoken.claims.max-keys"
            : claims.Capacity < limits.MaxBytes ? "Free space on its disk"
            : ClaimFile is null ? "Give it a file with --claims, or raise hypertoken.claims.max-bytes"
            : "Raise hypertoken.claims.max-bytes";
        return $"Its store of claims {state}. {remedy}, or look for a flood with 'hypertoken claims'.";
    }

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
