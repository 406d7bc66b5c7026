using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite;

/// <summary>Opens connections, and runs statements that are needed only once.</summary>
internal static class Connections
{
    /// <summary>Returns a connection that is not open yet. It has no pool, so that disposing of it closes the file.</summary>
    public static SqliteConnection To(string path, SqliteOpenMode mode = SqliteOpenMode.ReadWriteCreate) =>
        new(new SqliteConnectionStringBuilder { DataSource = path, Mode = mode, Pooling = false, DefaultTimeout = FileKind.LockSeconds }.ToString());

    /// <summary>Opens a connection so that others can read the file too, if that is possible.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="prepare">Makes the file ready. It gets the locking mode, and may be called twice.</param>
    /// <returns>Whether others can read the file.</returns>
    public static bool OpenForWriting(this SqliteConnection connection, Action<string> prepare)
    {
        try
        {
            Open("NORMAL");
            return true;
        }
        catch (SqliteException failure) when (failure.SqliteErrorCode == SQLitePCL.raw.SQLITE_IOERR)
        {
            // Readers need a file of shared memory, which a full disk and some file systems refuse. The content matters more than readers do.
            connection.Close();
            Open("EXCLUSIVE");
            return false;
        }

        void Open(string lockingMode)
        {
            connection.Open();
            connection.Run($"PRAGMA locking_mode = {lockingMode}");
            prepare(lockingMode);
        }
    }

    public static SqliteCommand Command(this SqliteConnection connection, string text, params (string Name, object? Value)[] parameters)
    {
        var command = connection.CreateCommand();
        command.CommandText = text;
        foreach (var (name, value) in parameters)
            command.Parameters.Add(new SqliteParameter(name, value));

        return command;
    }

    public static void Run(this SqliteConnection connection, string text)
    {
        using var command = connection.Command(text);
        command.ExecuteNonQuery();
    }

    public static long Number(this SqliteConnection connection, string text)
    {
        using var command = connection.Command(text);
        return (long)command.ExecuteScalar()!;
    }
}
