using HyperToken.Storage;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Recovers a file on a full disk whose -wal file occupies the space that a checkpoint needs. SQLite releases that space only after the
/// checkpoint. So this class copies pages from the end of the -wal file to the main file, and truncates the -wal file as it goes.
/// </summary>
/// <remarks>
/// The -wal file is renamed first, so that SQLite never recovers a part of it. After a crash, the next start resumes the rescue. The caller
/// must hold the <see cref="WriterLock"/>, and no connection may have read the file.
/// </remarks>
internal static class WalRescue
{
    private const int PagesPerStep = 2;

    /// <summary>
    /// Begins a rescue by renaming the -wal file. Returns false if that file has no commit, or there is no space for the first step. SQLite
    /// can still use the files in that case.
    /// </summary>
    public static bool TryBegin(string path)
    {
        // If space was freed in the meantime, closing the connection has checkpointed and deleted the -wal file, so no rescue is needed.
        var walPath = $"{path}-wal";
        if (!File.Exists(walPath))
            return true;

        // SQLite rebuilds the -shm file, and deleting it frees 32 KiB of working space.
        File.Delete($"{path}-shm");
        int pageBytes;
        using (var wal = FileSpace.Open(walPath))
        {
            var committed = WalFormat.FindCommittedLength(wal);
            if (committed == 0)
                return false;

            pageBytes = WalFormat.ReadPageBytes(wal);
            Truncate(wal, committed);
        }

        if (!FileSpace.ProbeFreeSpace(walPath, (PagesPerStep + 1) * pageBytes))
            return false;

        FileRename.Move(walPath, RescuePathOf(path), overwrite: false);
        return true;
    }

    public static bool HasBegun(string path) => File.Exists(RescuePathOf(path));

    public static void Finish(string path)
    {
        // Another peer may have finished while this one waited for the lock.
        if (!HasBegun(path))
            return;

        using (FileStream file = FileSpace.Open(path), frames = FileSpace.Open(RescuePathOf(path)))
        {
            // An empty main file is a new one: somebody has removed the main file that the frames belong to.
            if (file.Length > 0)
                Move(frames, file);
        }

        File.Delete(RescuePathOf(path));
        DiskFlush.FlushFolderOf(path);
    }

    private static string RescuePathOf(string path) => $"{path}-rescue";

    private static void Move(FileStream frames, FileStream file)
    {
        var page = new byte[WalFormat.ReadPageBytes(frames)];
        foreach (var step in KeepLatestFrames(frames, WalFormat.FrameHeaderBytes + page.Length).Chunk(PagesPerStep))
        {
            foreach (var (position, number) in step)
            {
                frames.Position = position + WalFormat.FrameHeaderBytes;
                frames.ReadExactly(page);
                file.Position = (number - 1L) * page.Length;
                file.Write(page);
            }

            file.FlushToDisk();
            Truncate(frames, step[^1].Position);
        }
    }

    /// <summary>
    /// Returns the latest frame of each page, the last one first. It clears the page numbers of older frames, which would otherwise count
    /// as the latest after a truncation and a crash.
    /// </summary>
    private static List<(long Position, uint Number)> KeepLatestFrames(FileStream frames, int frameBytes)
    {
        // Make the rename from -wal to -rescue durable before the frames change.
        DiskFlush.FlushFolderOf(frames.Name);

        // Page number 0 marks a frame that an interrupted rescue has cleared.
        var latest = new List<(long, uint)>();
        var seen = new HashSet<uint> { 0 };
        for (var position = frames.Length - frameBytes; position >= WalFormat.HeaderBytes; position -= frameBytes)
        {
            var number = WalFormat.ReadPageNumber(frames, position);
            if (seen.Add(number))
            {
                latest.Add((position, number));
                continue;
            }

            frames.Position = position;
            frames.Write(new byte[sizeof(uint)]);
        }

        frames.FlushToDisk();
        return latest;
    }

    private static void Truncate(FileStream file, long length)
    {
        file.SetLength(length);
        file.FlushToDisk();
    }
}
