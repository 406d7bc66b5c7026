using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite;

/// <summary>
/// The claims of a process's peers in a SQLite file. Other programs may read the file meanwhile, but a second HyperToken process is
/// refused.
/// </summary>
internal sealed class SqliteClaims : IClaimDatabase
{
    private const string SchemaOfFormat1 = """
        CREATE TABLE claims (
            peer BLOB NOT NULL,     -- the id of the peer that keeps the claim
            key BLOB NOT NULL,      -- what the claim is about
            until INTEGER NOT NULL, -- its end, in Unix time
            claim BLOB NOT NULL     -- the message Claim of overlay.proto
        );
        """;

    /// <summary>The first index has everything that a start and a comparison need, so they read no claim.</summary>
    private const string AddedInFormat2 = """
        ALTER TABLE claims ADD COLUMN tag BLOB;        -- the hash by which keepers compare it
        ALTER TABLE claims ADD COLUMN length INTEGER;  -- what it counts towards max-bytes
        ALTER TABLE claims ADD COLUMN author INTEGER;  -- the first 8 bytes of its author's id
        ALTER TABLE claims ADD COLUMN source INTEGER;  -- a short hash of the address that has brought it
        ALTER TABLE claims ADD COLUMN checksum INTEGER;
        DROP INDEX IF EXISTS claims_by_key;
        CREATE INDEX claims_in_order ON claims (peer, key, tag, length, author, source);
        CREATE INDEX claims_by_end ON claims (peer, until);
        CREATE TABLE keepers (
            peer BLOB PRIMARY KEY,
            neighbours BLOB, -- the ids of the keepers that it knew
            banned BLOB      -- the ids of the authors that it refuses
        );
        """;

    /// <summary>Lists the peers that have claims by skipping through an index, because DISTINCT would read all of it.</summary>
    private const string Peers = """
        WITH RECURSIVE peers (id) AS (
            SELECT min(peer) FROM claims
            UNION ALL SELECT (SELECT min(peer) FROM claims WHERE peer > id) FROM peers WHERE id IS NOT NULL)
        """;

    private readonly SqliteConnection _connection;
    private readonly ClaimStatements _statements;

    /// <summary>Opens a file, which is created if it does not exist, and removes the claims that have expired.</summary>
    /// <exception cref="ClaimFileException">The file cannot be used.</exception>
    public SqliteClaims(string path)
    {
        _connection = Connections.Create(path);
        try
        {
            _connection.OpenForWriting(lockingMode => Prepare(path, lockingMode));
            _statements = new ClaimStatements(_connection);
        }
        catch (Exception failure)
        {
            _connection.Dispose();
            throw failure as ClaimFileException ?? FileKind.Claims.UnusableError(path, failure);
        }
    }

    public string? Warning { get; private set; }

    public IClaimTable TableOf(PeerId peer) => new SqliteClaimTable(_statements, peer);

    public void Dispose() => _connection.Dispose();

    private void Prepare(string path, string lockingMode)
    {
        // Setting the journal mode changes the file, so first check that it is a file of claims.
        bool isNew;
        using (_connection.BeginTransaction())
            isNew = FileKind.Claims.IsNew(_connection, path);

        Warning = DatabaseFiles.Restrict(_connection.DataSource);

        // FULL: a batch survives a crash of the machine. Keys are random, so each claim changes a page of its own in the index. A large
        // cache (in KiB) and rare checkpoints (in pages) let claims share that cost.
        _connection.Run("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
        _connection.Run("PRAGMA cache_size = -32768; PRAGMA wal_autocheckpoint = 8000");

        // Every connection holds a shared lock from its first read until it closes. So one exclusive transaction proves that no other
        // process uses the file. SQLite can leave exclusive mode only if it has read the file in normal mode before.
        _connection.Run("SELECT count(*) FROM sqlite_schema; PRAGMA locking_mode = EXCLUSIVE");
        using var transaction = _connection.BeginTransaction();

        // The exclusive lock was granted, so restore the requested mode. It takes effect when the transaction ends.
        _connection.Run($"PRAGMA locking_mode = {lockingMode}");
        if (isNew)
            _connection.Run(SchemaOfFormat1);
        if (_connection.QueryInt64("PRAGMA user_version") < FileKind.Claims.Format)
            Upgrade();

        _connection.Run($"{Peers} DELETE FROM claims WHERE peer IN peers AND until <= {DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
        transaction.Commit();
    }

    /// <summary>Fills the added columns. Claims of format 1 have no checksum, so their signatures are verified, this one time.</summary>
    private void Upgrade()
    {
        _connection.Run(FileKind.Claims.MarkerSql + AddedInFormat2);
        using var select = _connection.Command(
            "SELECT rowid, claim FROM claims WHERE rowid > $last ORDER BY rowid LIMIT 10000", ("$last", 0L));
        using var update = _connection.Command(
            "UPDATE claims SET tag = $tag, length = $length, author = $author, source = 0, checksum = $checksum WHERE rowid = $row",
            ("$tag", null), ("$length", null), ("$author", null), ("$checksum", null), ("$row", null));
        using var delete = _connection.Command("DELETE FROM claims WHERE rowid = $row", ("$row", null));
        var damaged = 0;
        while (ReadRows(select) is [.., var last] rows)
        {
            foreach (var (row, claim) in rows.AsParallel().Select(each => (each, Claim.TryRead(each.Bytes))).ToArray())
            {
                if (claim is null)
                    damaged += delete.With(row.Id).ExecuteNonQuery();
                else
                    Fill(row.Id, claim, Checksum.Of(row.Bytes));
            }

            select.With(last.Id);
        }

        if (damaged > 0)
            Warning = $"{damaged} claims in {_connection.DataSource} are damaged and left out. {Warning}".TrimEnd();

        void Fill(long row, Claim claim, long checksum) =>
            update.With(SqliteClaimTable.BytesOf(claim.Tag), claim.Length, (long)claim.Author.Prefix, checksum, row).ExecuteNonQuery();
    }

    private static List<(long Id, byte[] Bytes)> ReadRows(SqliteCommand select)
    {
        using var reader = select.ExecuteReader();
        var rows = new List<(long, byte[])>();
        while (reader.Read())
            rows.Add((reader.GetInt64(0), reader.GetFieldValue<byte[]>(1)));

        return rows;
    }
}
