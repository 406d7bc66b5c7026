using HyperToken.Messaging.Log;

namespace HyperToken.Sqlite.Log;

/// <summary>The cursors that a log file keeps for other members of the cluster.</summary>
/// <param name="sql">The file.</param>
/// <param name="onDamage">Called with a description of each damaged row.</param>
internal sealed class MemberCursorTable(Statements sql, Action<string> onDamage)
{
    public const int MaxCursors = 10_000;

    public const string Schema = """
        CREATE TABLE IF NOT EXISTS member_cursors (
            id INTEGER PRIMARY KEY,     -- grows in the order of saving, whatever the clock says
            node TEXT NOT NULL,
            topic TEXT NOT NULL,
            name TEXT NOT NULL,
            checksum INTEGER NOT NULL,
            cursor BLOB NOT NULL,       -- see log.proto
            UNIQUE (node, topic, name)
        );
        """;

    private const string WhereKey = "WHERE node = ? AND topic = ? AND name = ?";

    /// <inheritdoc cref="ILogStore.ReadMemberCursor"/>
    public byte[]? Read(MemberCursorKey key)
    {
        using var rows = For(key, $"SELECT cursor, checksum FROM member_cursors {WhereKey}").Read();
        if (!rows.Next())
            return null;
        if (Checksum.Of(rows.Bytes(0)) == rows.Integer(1))
            return rows.Bytes(0).ToArray();

        onDamage($"the cursor of subscription {new SubscriptionKey(key.Topic, key.Name)} of node {key.Node}");
        return [];
    }

    public IReadOnlyList<(MemberCursorKey, byte[])> ReadAll() =>
        CursorTable.ReadAll(sql["SELECT node, topic, name, cursor, checksum FROM member_cursors"]);

    /// <summary>Saves a cursor. Returns true if the least recently saved cursor was evicted for it.</summary>
    public bool Save(MemberCursorKey key, byte[] cursor)
    {
        var isNew = For(key, $"DELETE FROM member_cursors {WhereKey}").Run() == 0;
        var isFull = isNew && sql["SELECT count(*) FROM member_cursors"].Scalar() >= MaxCursors;
        if (isFull)
            sql["DELETE FROM member_cursors WHERE id = (SELECT min(id) FROM member_cursors)"].Run();

        For(key, "INSERT INTO member_cursors VALUES (NULL, ?, ?, ?, ?, ?)").Bind(Checksum.Of(cursor)).Bind(cursor).Run();
        return isFull;
    }

    private Statement For(MemberCursorKey key, string text) => sql[text].Bind(key.Node).Bind(key.Topic).Bind(key.Name);
}
