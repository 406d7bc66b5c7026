using HyperToken.Storage;

namespace HyperToken.Sqlite;

/// <summary>Makes a database private to its owner. SQLite gives each new companion file the mode of the database.</summary>
internal static class DatabaseFiles
{
    private static readonly string[] Suffixes = ["", "-wal", "-shm", "-journal", "-lock", "-rescue"];

    /// <summary>Creates an empty file if there is none. SQLite would create it readable by everybody.</summary>
    public static void CreateIfMissing(string path)
    {
        try
        {
            var file = new FileInfo(path);
            var target = file.LinkTarget is null ? file : file.ResolveLinkTarget(returnFinalTarget: true)!;

            // Never open an existing file: closing it would release the locks that SQLite holds in this process.
            PrivateFiles.Open(target.FullName, FileMode.CreateNew).Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The file exists, or SQLite fails in the same way next, and that failure is explained to the user.
        }
    }

    /// <summary>Makes existing files private, as after a restore. Call it only for a database that is known to be ours.</summary>
    /// <returns>The first warning of <see cref="PrivateFiles.Restrict"/>, or null.</returns>
    public static string? Restrict(string path)
    {
        string?[] warnings = [.. Suffixes.Select(suffix => PrivateFiles.Restrict(path + suffix))];
        return Array.Find(warnings, warning => warning is not null);
    }
}
