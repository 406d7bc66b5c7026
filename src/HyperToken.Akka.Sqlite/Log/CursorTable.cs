using System.Text;
using HyperToken.Messaging.Log;
using HyperToken.Overlay;

namespace HyperToken.Sqlite.Log;

/// <summary>The cursors in a log file.</summary>
/// <param name="sql">The file.</param>
/// <param name="onDamage">Called with a description of each damaged row.</param>
internal sealed class CursorTable(Statements sql, Action<string> onDamage)
{
    public const int MaxCursors = 4096;

    public const string Schema = """
        CREATE TABLE cursors (
            topic TEXT NOT NULL,        -- empty for the handler of a peer
            name TEXT NOT NULL,         -- begins with a line break for a group
            saved_at INTEGER NOT NULL,
            checksum INTEGER NOT NULL,
            cursor BLOB NOT NULL,       -- see log.proto
            PRIMARY KEY (topic, name)
        );
        """;

    private const string WhereKey = "WHERE topic = ?1 AND name = ?2";

    /// <summary>Whether the table has a cursor of this node. Group cursors do not count, because they may come from other nodes.</summary>
    public bool HasLocalCursor() => sql["SELECT count(*) FROM cursors WHERE substr(name, 1, 1) <> char(10)"].Scalar() > 0;

    public bool IsFull() => sql["SELECT count(*) FROM cursors"].Scalar() >= MaxCursors;

    /// <inheritdoc cref="ILogStore.ReadCursor"/>
    public byte[]? Read(SubscriptionKey key)
    {
        using var rows = For(key, $"SELECT cursor, checksum FROM cursors {WhereKey}").Read();
        if (!rows.Next())
            return null;
        if (Checksum.Of(rows.Bytes(0)) == rows.Integer(1))
            return rows.Bytes(0).ToArray();

        onDamage($"the cursor of subscription {key}");
        return [];
    }

    /// <summary>Reads all intact cursors. The node in each key is empty, because this table has no such column.</summary>
    public IReadOnlyList<(MemberCursorKey, byte[])> ReadAll() => ReadAll(sql["SELECT '', topic, name, cursor, checksum FROM cursors"]);

    /// <summary>Reads rows of node, topic, name, cursor and checksum. Skips damaged rows.</summary>
    public static IReadOnlyList<(MemberCursorKey, byte[])> ReadAll(Statement query)
    {
        List<(MemberCursorKey, byte[])> all = [];
        using var rows = query.Read();
        while (rows.Next())
        {
            if (Checksum.Of(rows.Bytes(3)) == rows.Integer(4))
                all.Add((new MemberCursorKey(Text(0), Text(1), Text(2)), rows.Bytes(3).ToArray()));
        }

        return all;

        string Text(int column) => Encoding.UTF8.GetString(rows.Bytes(column));
    }

    /// <summary>Saves a cursor. Returns true if the least recently saved cursor was evicted for it.</summary>
    public bool Save(SubscriptionKey key, byte[] cursor, Instant now)
    {
        if (Run($"UPDATE cursors SET saved_at = ?3, checksum = ?4, cursor = ?5 {WhereKey}") > 0)
            return false;

        var isFull = IsFull();
        if (isFull)
            sql["DELETE FROM cursors WHERE rowid = (SELECT rowid FROM cursors ORDER BY saved_at LIMIT 1)"].Run();

        Run("INSERT INTO cursors VALUES (?, ?, ?, ?, ?)");
        return isFull;

        int Run(string text) => For(key, text).Bind(now).Bind(Checksum.Of(cursor)).Bind(cursor).Run();
    }

    private Statement For(SubscriptionKey key, string text) => sql[text].Bind(key.Topic).Bind(key.Name);
}
