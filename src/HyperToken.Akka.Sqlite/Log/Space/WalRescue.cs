namespace HyperToken.Sqlite;

/// <summary>
/// Frees a file that an earlier version has left on a full disk. Its -wal file holds the room that a checkpoint needs, and SQLite gives
/// that room back only after the checkpoint. So this moves the pages from the end of the -wal file, and truncates it as it goes.
/// </summary>
/// <remarks>
/// The -wal file is renamed first, so that SQLite never recovers a part of it. After a crash, the next start goes on where this one was.
/// The caller has the <see cref="WriterLock"/>, and no connection may have read the file.
/// </remarks>
internal static class WalRescue
{
    private const int PagesPerStep = 2;

    /// <summary>Returns false if there is no room for the first step. Then the files are still as SQLite needs them.</summary>
    public static bool TryBegin(string path)
    {
        // Closing the file has finished the checkpoint if somebody has made room meanwhile.
        var walPath = $"{path}-wal";
        if (!File.Exists(walPath))
            return true;

        // SQLite rebuilds this index, and its 32 KiB are the room to work in.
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

        if (!FileSpace.HasRoom(walPath, (PagesPerStep + 1) * pageBytes))
            return false;

        File.Move(walPath, PathOfFrames(path));
        return true;
    }

    public static bool HasBegun(string path) => File.Exists(PathOfFrames(path));

    public static void Finish(string path)
    {
        // Another peer may have finished while this one waited for the lock.
        if (!HasBegun(path))
            return;

        using (FileStream file = FileSpace.Open(path), frames = FileSpace.Open(PathOfFrames(path)))
        {
            // An empty file is a new one: somebody has removed the file that the frames belong to.
            if (file.Length > 0)
                Move(frames, file);
        }

        File.Delete(PathOfFrames(path));
    }

    private static string PathOfFrames(string path) => $"{path}-rescue";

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

            file.Flush(flushToDisk: true);
            Truncate(frames, step[^1].Position);
        }
    }

    /// <summary>
    /// Returns the latest frame of each page, the last one first. It clears the page numbers of the others, which would otherwise count
    /// as the latest after a truncation and a crash.
    /// </summary>
    private static List<(long Position, uint Number)> KeepLatestFrames(FileStream frames, int frameBytes)
    {
        // This makes the new name durable before the frames change.
        frames.Flush(flushToDisk: true);
        var (latest, seen) = (new List<(long, uint)>(), new HashSet<uint> { 0 });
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

        frames.Flush(flushToDisk: true);
        return latest;
    }

    private static void Truncate(FileStream file, long length)
    {
        file.SetLength(length);
        file.Flush(flushToDisk: true);
    }
}
