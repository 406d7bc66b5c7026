using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace HyperToken.Sqlite;

/// <summary>Opens connections, and runs statements that are too rare to keep prepared.</summary>
internal static class Connections
{
    private const string Library = "e_sqlite3";

    /// <summary>A null pointer as the database name, which selects the main database.</summary>
    private const nint MainDatabase = 0;

    /// <summary>SQLITE_FCNTL_SIZE_HINT.</summary>
    private const int SizeHintCode = 5;

    /// <summary>SQLITE_FCNTL_CHUNK_SIZE.</summary>
    private const int ChunkSizeCode = 6;

    /// <summary>SQLITE_FCNTL_FILE_POINTER.</summary>
    private const int FilePointerCode = 7;

    /// <summary>SQLITE_FCNTL_HAS_MOVED.</summary>
    private const int HasMovedCode = 20;

    /// <summary>Returns a connection that is not open yet. It has no pool, so that disposing of it closes the file.</summary>
    public static SqliteConnection Create(string path, SqliteOpenMode mode = SqliteOpenMode.ReadWriteCreate) =>
        new(new SqliteConnectionStringBuilder
        {
            DataSource = path,
            Mode = mode,
            Pooling = false,
            DefaultTimeout = FileKind.LockTimeoutSeconds,
        }.ToString());

    /// <summary>Opens a connection, if possible in a mode that lets other programs read the file.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="prepare">Prepares the file for the given locking mode. It may be called twice.</param>
    /// <returns>Whether other programs can read the file.</returns>
    public static bool OpenForWriting(this SqliteConnection connection, Action<string> prepare)
    {
        DatabaseFiles.CreateIfMissing(connection.DataSource);
        try
        {
            Open("NORMAL");
            return true;
        }
        catch (SqliteException failure) when (failure.SqliteErrorCode == raw.SQLITE_IOERR)
        {
            // Readers need a shared-memory file, which a full disk and some file systems refuse. Writing matters more, so do without
            // readers.
            connection.Close();
            Open("EXCLUSIVE");
            return false;
        }

        void Open(string lockingMode)
        {
            connection.Open();

            // On macOS, a plain fsync leaves the data in the cache of the disk. Other systems ignore these two settings.
            connection.Run($"PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON; PRAGMA locking_mode = {lockingMode}");
            prepare(lockingMode);
        }
    }

    /// <summary>Whether the open file has been deleted, moved or replaced.</summary>
    public static bool HasMoved(this SqliteConnection connection)
    {
        // SQLitePCL does not offer sqlite3_file_control. With another native library than e_sqlite3, only check that the path exists.
        var moved = 0;
        return raw.GetNativeLibraryName() == Library
            && FileControl(connection.Handle!, MainDatabase, HasMovedCode, ref moved) == raw.SQLITE_OK
            ? moved != 0
            : !File.Exists(connection.DataSource);
    }

    /// <summary>
    /// Preallocates the file. Returns false only if the disk refuses. If the native library cannot preallocate, this does nothing and
    /// returns true.
    /// </summary>
    public static bool TryAllocate(this SqliteConnection connection, long bytes, long pageBytes)
    {
        // SQLite ignores the hint for a file without a chunk size.
        var chunk = (int)pageBytes;
        return raw.GetNativeLibraryName() != Library
            || FileControl(connection.Handle!, MainDatabase, ChunkSizeCode, ref chunk) != raw.SQLITE_OK
            || FileControl(connection.Handle!, MainDatabase, SizeHintCode, ref bytes) == raw.SQLITE_OK;
    }

    /// <summary>Returns the <c>sqlite3_file</c> of the open database.</summary>
    /// <exception cref="IOException">The application has chosen another native library.</exception>
    public static nint FileHandle(this SqliteConnection connection)
    {
        nint file = 0;
        return raw.GetNativeLibraryName() == Library
            && FileControl(connection.Handle!, MainDatabase, FilePointerCode, ref file) == raw.SQLITE_OK
            ? file
            : throw new IOException($"only the native library {Library} gives access to its pages.");
    }

    public static SqliteCommand Command(this SqliteConnection connection, string text, params (string Name, object? Value)[] parameters)
    {
        var command = connection.CreateCommand();
        command.CommandText = text;
        foreach (var (name, value) in parameters)
            command.Parameters.Add(new SqliteParameter(name, value));

        return command;
    }

    /// <summary>Sets a command's parameters in the order in which they were added.</summary>
    public static SqliteCommand With(this SqliteCommand command, params ReadOnlySpan<object> values)
    {
        for (var i = 0; i < values.Length; i++)
            command.Parameters[i].Value = values[i];

        return command;
    }

    public static void Run(this SqliteConnection connection, string text)
    {
        using var command = connection.Command(text);

        // ExecuteNonQuery would hide the failures of statements that follow one with a result.
        using var reader = command.ExecuteReader();
        while (reader.NextResult())
        {
        }
    }

    public static long QueryInt64(this SqliteConnection connection, string text)
    {
        using var command = connection.Command(text);
        return (long)command.ExecuteScalar()!;
    }

    [DllImport(Library, EntryPoint = "sqlite3_file_control", CallingConvention = CallingConvention.Cdecl)]
    private static extern int FileControl(SafeHandle database, nint name, int code, ref int value);

    [DllImport(Library, EntryPoint = "sqlite3_file_control", CallingConvention = CallingConvention.Cdecl)]
    private static extern int FileControl(SafeHandle database, nint name, int code, ref long value);

    [DllImport(Library, EntryPoint = "sqlite3_file_control", CallingConvention = CallingConvention.Cdecl)]
    private static extern int FileControl(SafeHandle database, nint name, int code, ref nint value);
}
