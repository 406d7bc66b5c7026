using HyperToken.Storage;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite;

/// <summary>Recognises one kind of HyperToken file, and explains why such a file cannot be used.</summary>
/// <param name="Name">The name of the kind in messages.</param>
/// <param name="ApplicationId">SQLite's application id for such files.</param>
/// <param name="Format">The latest format version. A file in a later format is rejected.</param>
/// <param name="DamageRemedy">The remedy for a damaged file.</param>
/// <param name="CreateException">Creates the exception for a message and its cause.</param>
internal sealed record FileKind(
    string Name, long ApplicationId, long Format, string DamageRemedy, Func<string, Exception?, Exception> CreateException)
{
    /// <summary>How long to wait for a lock, whose holder may be about to exit.</summary>
    public const int LockTimeoutSeconds = 5;

    /// <summary>A file of claims. The application id spells "HTcl".</summary>
    public static readonly FileKind Claims = new(
        "file of claims", 0x4854636C, Format: 2, "Replace it by a copy, or name another file: other peers have the claims, too.",
        (message, cause) => cause is null ? new ClaimFileException(message) : new ClaimFileException(message, cause));

    /// <summary>A log file. The application id spells "HTlg".</summary>
    public static readonly FileKind Log = new(
        "log file", 0x48546C67, Format: 1,
        "Stop the peer, move the file away with its -wal file, and start again: the peer fetches the messages that other peers retain.",
        (message, cause) => new LogFileException(message, cause));

    /// <summary>The statements that write the application id and the format version into a new file.</summary>
    public string MarkerSql => $"PRAGMA application_id = {ApplicationId}; PRAGMA user_version = {Format};";

    /// <summary>Returns true for an empty file and false for one of this kind. Throws for any other.</summary>
    public bool IsNew(SqliteConnection connection, string path)
    {
        var application = connection.QueryInt64("PRAGMA application_id");
        var format = connection.QueryInt64("PRAGMA user_version");
        if (application == 0 && connection.QueryInt64("SELECT count(*) FROM sqlite_schema") == 0)
            return true;

        if (application != ApplicationId)
        {
            var content = Array.Find([Claims, Log], kind => kind.ApplicationId == application)?.Name ?? "database of another program";
            throw CreateException($"The file {path} is a {content}, not a {Name}. Name another file.", null);
        }

        return format <= Format ? false : throw CreateException(
            $"The {Name} {path} was written by a later version of HyperToken, in format {format}; this one knows formats up to {Format}. "
            + "Use that version, or name another file.",
            null);
    }

    public Exception UnusableError(string path, string reason, Exception? cause = null) =>
        CreateException($"The {Name} {path} cannot be used: {reason}", cause);

    public Exception UnusableError(string path, Exception cause) => UnusableError(path, ReasonOf(cause, path), cause);

    private string ReasonOf(Exception failure, string path) => (failure as SqliteException)?.SqliteErrorCode switch
    {
        _ when Directory.Exists(path) => "it is a folder. Name a file in it.",
        SQLITE_BUSY => "it is in use. Give each process a file of its own.",
        SQLITE_NOTADB => "it holds something else. Name another file.",
        SQLITE_CORRUPT => $"it is damaged. {DamageRemedy}",
        SQLITE_ERROR or SQLITE_CONSTRAINT => $"it is damaged, or another program has changed it. {failure.Message} {DamageRemedy}",
        SQLITE_FULL => "the disk is full. Free some space.",
        SQLITE_IOERR => "the system reports an I/O error. Check that the disk works and has free space.",
        SQLITE_CANTOPEN when !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))) => "its folder does not exist. Create it.",
        SQLITE_CANTOPEN =>
            "the system cannot open it. Check that this user may write to the file and its folder, and that the disk has free space.",
        SQLITE_READONLY => "it is read-only. Let this user write to the file and its folder.",
        null when failure is UnauthorizedAccessException => "its folder is read-only. Let this user write to the file and its folder.",
        _ => failure.Message,
    };
}
