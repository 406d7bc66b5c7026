using System.Text;

namespace HyperToken.Sqlite.Log;

/// <summary>Named numbers about a log file as a whole.</summary>
/// <param name="sql">The file.</param>
/// <param name="onDamage">Called with a description of each damaged row.</param>
internal sealed class MetadataTable(Statements sql, Action<string> onDamage)
{
    /// <summary>The name of the value that is 1 once a cursor has been evicted from a full table.</summary>
    public const string DroppedCursor = "dropped_cursor";

    /// <summary>The name of <see cref="DurableTables.Bytes"/>.</summary>
    public const string DurableBytes = "durable_bytes";

    public const string Schema = """
        CREATE TABLE IF NOT EXISTS facts (
            name TEXT PRIMARY KEY,
            value INTEGER NOT NULL,
            checksum INTEGER NOT NULL
        ) WITHOUT ROWID;
        """;

    /// <summary>Returns 0 for a value that was never saved, and null for one that is damaged.</summary>
    public long? Read(string name)
    {
        using var rows = sql["SELECT value, checksum FROM facts WHERE name = ?"].Bind(name).Read();
        if (!rows.Next())
            return 0;
        if (ChecksumOf(name, rows.Integer(0)) == rows.Integer(1))
            return rows.Integer(0);

        onDamage($"the fact '{name}'");
        return null;
    }

    public void Save(string name, long value) =>
        sql["REPLACE INTO facts VALUES (?, ?, ?)"].Bind(name).Bind(value).Bind(ChecksumOf(name, value)).Run();

    private static long ChecksumOf(string name, long value) => Checksum.Of(Encoding.UTF8.GetBytes(name), (ulong)value);
}
