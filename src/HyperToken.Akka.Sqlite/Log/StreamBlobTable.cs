using HyperToken.Overlay.Broadcast;

namespace HyperToken.Sqlite.Log;

/// <summary>Stores one value for each stream, in a format that only the log knows.</summary>
/// <param name="sql">The file.</param>
/// <param name="name">The name of the table, which may not exist yet.</param>
/// <param name="onDamage">Called for each damaged row.</param>
internal sealed class StreamBlobTable(Statements sql, string name, Action onDamage)
{
    public const string Columns = """
        (
            stream BLOB PRIMARY KEY,
            checksum INTEGER NOT NULL,
            value BLOB NOT NULL         -- see log.proto
        ) WITHOUT ROWID
        """;

    private readonly string _save = $"REPLACE INTO {name} VALUES (?, ?, ?)";

    /// <summary>Reads all intact values.</summary>
    public Dictionary<StreamId, byte[]> ReadAll()
    {
        Dictionary<StreamId, byte[]> all = [];
        if (!sql.HasTable(name))
            return all;

        using var rows = sql[$"SELECT stream, checksum, value FROM {name}"].Read();
        while (rows.Next())
        {
            if (ChecksumOf(rows.Stream(0), rows.Bytes(2)) == rows.Integer(1))
                all[rows.Stream(0)] = rows.Bytes(2).ToArray();
            else
                onDamage();
        }

        return all;
    }

    public void Save(StreamId stream, byte[] value) => sql[_save].Bind(stream).Bind(ChecksumOf(stream, value)).Bind(value).Run();

    public void Remove(StreamId stream) => sql[$"DELETE FROM {name} WHERE stream = ?"].Bind(stream).Run();

    private static long ChecksumOf(StreamId stream, ReadOnlySpan<byte> value) => Checksum.Of(value, stream.High, stream.Low);
}
