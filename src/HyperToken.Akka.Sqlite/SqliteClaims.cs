using HyperToken.Overlay.Identity;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite;

/// <summary>
/// The claims of a process's peers in a SQLite file. Every batch is on the disk before the next one begins. Other programs may read the
/// file meanwhile, but a second HyperToken process is refused.
/// </summary>
internal sealed class SqliteClaims : IClaimDatabase
{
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

    /// <summary>Opens a file, which is created if it does not exist, and removes the claims that have expired.</summary>
    /// <exception cref="ClaimFileException">The file cannot be used.</exception>
    public SqliteClaims(string path)
    {
        _connection = Connections.Create(path);
        try
        {
            _connection.OpenForWriting(lockingMode => Prepare(path, lockingMode));
        }
        catch (Exception failure)
        {
            _connection.Dispose();
            throw failure as ClaimFileException ?? FileKind.Claims.UnusableError(path, failure);
        }
    }

    public string? Warning { get; private set; }

    public IReadOnlyList<byte[]> Read(PeerId peer)
    {
        lock (_lock)
        {
            using var select = _connection.Command(
                "SELECT claim FROM claims WHERE peer = $peer ORDER BY rowid", ("$peer", peer.ToByteArray()));
            using var reader = select.ExecuteReader();
            var claims = new List<byte[]>();
            while (reader.Read())
                claims.Add(reader.GetFieldValue<byte[]>(0));

            return claims;
        }
    }

    public void Write(IReadOnlyCollection<KeyClaims> keys)
    {
        lock (_lock)
        {
            using var transaction = _connection.BeginTransaction();
            using var delete = _connection.Command("DELETE FROM claims WHERE peer = $peer AND key = $key", ("$peer", null), ("$key", null));
            using var insert = _connection.Command(
                "INSERT INTO claims VALUES ($peer, $key, $until, $claim)",
                ("$peer", null),
                ("$key", null),
                ("$until", null),
                ("$claim", null));
            foreach (var keyClaims in keys)
            {
                var peer = keyClaims.Peer.ToByteArray();
                var key = keyClaims.Key.ToByteArray();
                Run(delete, peer, key);
                foreach (var claim in keyClaims.Claims)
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

    private void Prepare(string path, string lockingMode)
    {
        // Setting the journal mode changes the file, so first check that it is a file of claims.
        bool isNew;
        using (_connection.BeginTransaction())
            isNew = FileKind.Claims.IsNew(_connection, path);

        Warning = DatabaseFiles.Restrict(_connection.DataSource);

        // FULL: a batch survives a crash of the machine.
        _connection.Run("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");

        // Every connection holds a shared lock from its first read until it closes. So one exclusive transaction proves that no other
        // process uses the file. SQLite can leave exclusive mode only if it has read the file in normal mode before.
        _connection.Run("SELECT count(*) FROM sqlite_schema; PRAGMA locking_mode = EXCLUSIVE");
        using var transaction = _connection.BeginTransaction();

        // The exclusive lock was granted, so restore the requested mode. It takes effect when the transaction ends.
        _connection.Run($"PRAGMA locking_mode = {lockingMode}");
        if (isNew)
            _connection.Run(FileKind.Claims.MarkerSql + Schema);

        _connection.Run($"DELETE FROM claims WHERE until <= {DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
        transaction.Commit();
    }

    private static void Run(SqliteCommand command, params object[] values)
    {
        for (var i = 0; i < values.Length; i++)
            command.Parameters[i].Value = values[i];

        command.ExecuteNonQuery();
    }
}
