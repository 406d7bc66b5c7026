using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite;

/// <summary>One peer's rows in a file of claims.</summary>
internal sealed class SqliteClaimTable(ClaimStatements statements, PeerId peer) : IClaimTable
{
    private readonly byte[] _peer = peer.ToByteArray();

    public bool IsOnDisk => true;

    public long FreeBytes => statements.FreeBytes;

    public long? EarliestExpiry => statements.EarliestExpiry.With(_peer).ExecuteScalar() as long?;

    public IReadOnlyCollection<PeerId>? Neighbours
    {
        get => ReadIds(statements.ReadNeighbours);
        set => WriteIds(statements.WriteNeighbours, value);
    }

    public IReadOnlyCollection<PeerId> BannedAuthors
    {
        get => ReadIds(statements.ReadBanned) ?? [];
        set => WriteIds(statements.WriteBanned, value);
    }

    public static byte[] BytesOf(ClaimTag tag)
    {
        var bytes = new byte[ClaimTag.Size];
        tag.Write(bytes);
        return bytes;
    }

    public void Transact(Action work) => statements.Transact(work);

    public StoredClaim[] Find(in PeerId key, out bool isDamaged)
    {
        isDamaged = false;
        StoredClaim[] claims = [];
        using var reader = statements.Find.With(_peer, key.ToByteArray()).ExecuteReader();
        while (reader.Read())
        {
            var bytes = reader.GetFieldValue<byte[]>(0);
            if (reader.GetValue(2) as long? == Checksum.Of(bytes) && Claim.TryParse(bytes) is { } claim && claim.Key == key)
                claims = [.. claims, new StoredClaim(claim, new SourceId((ushort)reader.GetInt64(1)))];
            else
                isDamaged = true;
        }

        return claims;
    }

    public void Replace(in PeerId key, StoredClaim[] claims)
    {
        var keyBytes = key.ToByteArray();
        statements.Delete.With(_peer, keyBytes).ExecuteNonQuery();
        foreach (var (claim, source) in claims)
        {
            var bytes = claim.ToByteArray();
            statements.Insert.With(
                _peer, keyBytes, claim.UntilUnixSeconds, bytes, BytesOf(claim.Tag), claim.Length, (long)claim.Author.Prefix,
                (int)source.Value, Checksum.Of(bytes)).ExecuteNonQuery();
        }
    }

    public IEnumerable<ClaimRow> Scan(PeerId first, PeerId last)
    {
        using var reader = statements.Scan.With(_peer, first.ToByteArray(), last.ToByteArray()).ExecuteReader();
        while (reader.Read())
            yield return RowOf(reader.Handle!);
    }

    public PeerId[] FindExpired(long time, int limit)
    {
        using var reader = statements.FindExpired.With(_peer, time, limit).ExecuteReader();
        var keys = new List<PeerId>();
        while (reader.Read())
            keys.Add(new PeerId(reader.GetFieldValue<byte[]>(0)));

        return [.. keys];
    }

    /// <summary>A start reads millions of these, so it bypasses the reader, which would copy and check each value.</summary>
    private static ClaimRow RowOf(sqlite3_stmt row) => new(
        new PeerId(sqlite3_column_blob(row, 0)),
        ClaimTag.Read(sqlite3_column_blob(row, 1)),
        sqlite3_column_int(row, 2),
        (ulong)sqlite3_column_int64(row, 3),
        new SourceId((ushort)sqlite3_column_int(row, 4)));

    private PeerId[]? ReadIds(SqliteCommand select) =>
        select.With(_peer).ExecuteScalar() is byte[] ids ? [.. ids.Chunk(PeerId.Size).Select(id => new PeerId(id))] : null;

    private void WriteIds(SqliteCommand update, IReadOnlyCollection<PeerId>? ids)
    {
        statements.AddKeeper.With(_peer).ExecuteNonQuery();
        update.With(_peer, (object?)ids?.SelectMany(id => id.ToByteArray()).ToArray() ?? DBNull.Value).ExecuteNonQuery();
    }
}
