namespace HyperToken.Sqlite.Log;

/// <summary>
/// Reserves disk space by appending zeros to a -wal file. SQLite ignores the zeros. Unlike a query for free space, writing respects quotas.
/// Never use this class on the main file: closing a handle there would release SQLite's POSIX locks.
/// </summary>
internal static class FileSpace
{
    private static readonly byte[] Zeros = new byte[64 << 10];

    /// <summary>Extends a file to a length. If that fails, the file keeps the space that it got.</summary>
    public static bool TryExtend(string path, long length)
    {
        using var file = Open(path);
        return TryExtend(file, length);
    }

    /// <summary>Extends a file by the given number of bytes, and truncates it again. Returns whether there was enough space.</summary>
    public static bool ProbeFreeSpace(string path, long bytes)
    {
        using var file = Open(path);
        var length = file.Length;
        var canGrow = TryExtend(file, length + bytes);
        file.SetLength(length);
        return canGrow;
    }

    /// <summary>Overwrites the rest of a file with zeros. It skips parts that are zero already, so a repetition is cheap.</summary>
    public static void ZeroFrom(FileStream file, long position)
    {
        var part = new byte[Zeros.Length];
        file.Position = position;
        while (file.Read(part) is > 0 and var length)
        {
            if (!part.AsSpan(0, length).ContainsAnyExcept((byte)0))
                continue;

            file.Position -= length;
            file.Write(Zeros, 0, length);
        }
    }

    public static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);

    private static bool TryExtend(FileStream file, long length)
    {
        try
        {
            for (file.Position = file.Length; file.Position < length;)
                file.Write(Zeros, 0, (int)Math.Min(Zeros.Length, length - file.Position));

            return true;
        }
        catch (Exception failure) when (failure is IOException or ArgumentOutOfRangeException)
        {
            // .NET reports a file size limit as ArgumentOutOfRangeException. The caller reports the full disk.
            return false;
        }
    }
}
