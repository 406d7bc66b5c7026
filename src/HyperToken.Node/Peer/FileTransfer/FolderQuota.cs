using HyperToken.Node.Reporting;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>Decides whether a folder has space for another file. Any peer may send files, and must not be able to fill the disk.</summary>
/// <param name="path">The folder.</param>
/// <param name="maxBytes">The maximum total size of its files; null for no limit.</param>
internal sealed class FolderQuota(string path, long? maxBytes)
{
    /// <summary>Even an empty file uses disk space, so every file counts as at least this size.</summary>
    private const int MinFileBytes = 4096;

    private const long MaxHeadroomBytes = 1_000_000_000;
    private const double HeadroomShare = 0.05;
    private long? _usedBytes;

    /// <summary>Returns the total and the free bytes of the disk that holds a folder.</summary>
    public Func<string, (long Total, long Free)> GetDiskSpace { get; init; } = DiskSpaceOf;

    /// <summary>Reserves space for a file that is about to be saved.</summary>
    /// <exception cref="IOException">There is not enough space for the file.</exception>
    public void Reserve(long bytes)
    {
        bytes = Math.Max(bytes, MinFileBytes);
        var (total, free) = GetDiskSpace(path);
        var headroom = Math.Min((long)(total * HeadroomShare), MaxHeadroomBytes);

        // A total of 0 means that the disk's size is unknown.
        if (total > 0 && free - bytes < headroom)
            throw new IOException($"less than {NumberFormatter.Bytes(headroom)} of the disk would stay free. Free some disk space.");
        if (maxBytes is not { } limit)
            return;

        // Measure again before rejecting the file: files may have been deleted.
        if (_usedBytes is null || _usedBytes + bytes > limit)
            _usedBytes = new DirectoryInfo(path).EnumerateFiles().Sum(file => file.Exists ? Math.Max(file.Length, MinFileBytes) : 0);
        if (_usedBytes + bytes > limit)
            throw new IOException($"{path} would hold more than {NumberFormatter.Bytes(limit)}. Remove files, or raise --save-limit.");

        _usedBytes += bytes;
    }

    private static (long Total, long Free) DiskSpaceOf(string folder)
    {
        try
        {
            var disk = new DriveInfo(Path.GetFullPath(folder));
            return (disk.TotalSize, disk.AvailableFreeSpace);
        }
        catch (ArgumentException)
        {
            // A Windows network share is not a drive, so its size is unknown.
            return (0, 0);
        }
    }
}
