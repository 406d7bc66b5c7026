using HyperToken.Overlay.Identity;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite;

/// <summary>
/// The claims of a process's peers in a file of SQLite. Every batch is on the disk before the next one begins. Other programs may read the file
/// meanwhile, but a second process of ours is refused.
/// </summary>
internal sealed class SqliteClaims : IClaimDatabase
{
    /// <summary>The format of the file. Versions that cannot read a later one say so.</summary>
    private const long Format = 1;

    /// <summary>Marks files of this kind: "HTcl".</summary>
    private const long Application = 0x4854636C;

    /// <summary>How long to wait for a process that is about to end.</summary>
    private const int LockSeconds = 5;

    private const string Schema = """
        CREATE TABLE claims (
            peer BLOB NOT NULL,     -- the id of the peer that keeps the claim
            key BLOB NOT NULL,      -- what the claim is about
            until INTEGER NOT NULL, -- its end, in Unix time
            claim BLOB NOT NULL     -- the message Claim of overlay.proto
        );
        CREATE INDEX claims_by_key ON claims (peer, key);
        """;

    private readonly Lock _lock = new();
    private readonly SqliteConnection _connection;

    /// <summary>Opens a file, which is created if it does not exist, and removes the claims that have ended.</summary>
    /// <exception cref="ClaimFileException">The file cannot be used.</exception>
    public SqliteClaims(string path)
    {
        _connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = LockSeconds }.ToString());
        try
        {
            Open(path);
        }
        catch (Exception failure)
        {
            _connection.Dispose();
            throw failure as ClaimFileException ?? new ClaimFileException($"The file of claims {path} cannot be used: {ReasonOf(failure, path)}", failure);
        }
    }

    public IReadOnlyList<byte[]> Read(PeerId peer)
    {
        lock (_lock)
        {
            using var select = Command("SELECT claim FROM claims WHERE peer = $peer ORDER BY rowid", ("$peer", peer.ToByteArray()));
            using var reader = select.ExecuteReader();
            var claims = new List<byte[]>();
            while (reader.Read())
                claims.Add(reader.GetFieldValue<byte[]>(0));

            return claims;
        }
    }

    public void Write(IReadOnlyCollection<StoredKey> keys)
    {
        lock (_lock)
        {
            using var transaction = _connection.BeginTransaction();
            using var delete = Command("DELETE FROM claims WHERE peer = $peer AND key = $key", ("$peer", null), ("$key", null));
            using var insert = Command("INSERT INTO claims VALUES ($peer, $key, $until, $claim)", ("$peer", null), ("$key", null), ("$until", null), ("$claim", null));
            foreach (var stored in keys)
            {
                var (peer, key) = (stored.Peer.ToByteArray(), stored.Key.ToByteArray());
                Run(delete, peer, key);
                foreach (var claim in stored.Claims)
                    Run(insert, peer, key, claim.Until.ToUnixTimeSeconds(), claim.ToByteArray());
            }

            transaction.Commit();
        }
    }

    public void Dispose()
    {
        lock (_lock)
            _connection.Dispose();
    }

    private void Open(string path)
    {
        try
        {
            Open(path, lockingMode: "NORMAL");
        }
        catch (SqliteException failure) when (failure.SqliteErrorCode == SQLitePCL.raw.SQLITE_IOERR)
        {
            // Readers need a file of shared memory, which a full disk and some file systems refuse. The claims matter more than readers do.
            _connection.Close();
            Open(path, lockingMode: "EXCLUSIVE");
        }
    }

    private void Open(string path, string lockingMode)
    {
        _connection.Open();
        Run($"PRAGMA locking_mode = {lockingMode}");

        // The journal mode is a change to the file, so look first whose it is.
        bool isNew;
        using (_connection.BeginTransaction())
            isNew = IsNew(path);

        // FULL: a batch survives a crash of the machine.
        Run("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");

        // Every connection holds a shared lock from its first read until it closes. So one exclusive transaction proves that no other process uses the
        // file. SQLite returns from that mode only if it has read the file in the normal one before.
        Run("SELECT count(*) FROM sqlite_schema; PRAGMA locking_mode = EXCLUSIVE");
        using var transaction = _connection.BeginTransaction();
        Run($"PRAGMA locking_mode = {lockingMode}");
        if (isNew)
            Run($"PRAGMA application_id = {Application}; PRAGMA user_version = {Format}; {Schema}");

        Run($"DELETE FROM claims WHERE until <= {DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
        transaction.Commit();
    }

    /// <summary>Whether the file is empty, and not one of claims.</summary>
    /// <exception cref="ClaimFileException">It holds something else.</exception>
    private bool IsNew(string path)
    {
        var (application, format) = (Number("PRAGMA application_id"), Number("PRAGMA user_version"));
        if (application == 0 && Number("SELECT count(*) FROM sqlite_schema") == 0)
            return true;
        if (application != Application)
            throw new ClaimFileException($"The file {path} is a database of another program. Name another file, or one that does not exist yet.");
        if (format > Format)
            throw new ClaimFileException($"The file of claims {path} was written by a later version of HyperToken, in format {format}; this one knows formats up to {Format}.");

        return false;
    }

    private static string ReasonOf(Exception failure, string path) => (failure as SqliteException)?.SqliteErrorCode switch
    {
        SQLitePCL.raw.SQLITE_BUSY => "it is in use. Give each process a file of its own.",
        SQLitePCL.raw.SQLITE_NOTADB => "it holds something else. Name another file, or one that does not exist yet.",
        SQLitePCL.raw.SQLITE_CORRUPT => "it is damaged. Replace it by a copy, or name another file: other peers have the claims, too.",
        SQLitePCL.raw.SQLITE_CANTOPEN => SystemReasonOf(path) ?? failure.Message,
        _ => failure.Message,
    };

    /// <summary>Returns why the system does not open a file, which SQLite does not say.</summary>
    private static string? SystemReasonOf(string path)
    {
        if (Directory.Exists(path))
            return "it is a folder.";

        try
        {
            File.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite).Dispose();
            return null;
        }
        catch (DirectoryNotFoundException)
        {
            return "its folder is not there.";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }

    private SqliteCommand Command(string text, params (string Name, object? Value)[] parameters)
    {
        var command = _connection.CreateCommand();
        command.CommandText = text;
        foreach (var (name, value) in parameters)
            command.Parameters.Add(new SqliteParameter(name, value));

        return command;
    }

    private static void Run(SqliteCommand command, params object[] values)
    {
        for (var i = 0; i < values.Length; i++)
            command.Parameters[i].Value = values[i];

        command.ExecuteNonQuery();
    }

    private void Run(string text)
    {
        using var command = Command(text);
        command.ExecuteNonQuery();
    }

    private long Number(string text)
    {
        using var command = Command(text);
        return (long)command.ExecuteScalar()!;
    }
}
