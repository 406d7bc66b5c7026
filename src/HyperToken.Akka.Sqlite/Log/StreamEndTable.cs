using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Stores whether and how each stream in a log file has ended (<see cref="StreamHead.End"/>). In a stored file,
/// <see cref="StreamHeadTable"/> may be ahead of this table. So a row is valid only while both tables have the same last sequence number
/// for its stream.
/// </summary>
/// <param name="sql">The file.</param>
/// <param name="onDamage">Called with a description of each damaged row.</param>
internal sealed class StreamEndTable(Statements sql, Action<string> onDamage)
{
    /// <summary>The values of <c>state</c> are explained at <see cref="StreamEnd"/>.</summary>
    public const string Schema = """
        CREATE TABLE IF NOT EXISTS stream_ends (
            stream BLOB PRIMARY KEY,
            last INTEGER NOT NULL,      -- that of the head when this row was saved
            state INTEGER NOT NULL,     -- 1 watched, 2 lost, 3 complete; no row if unknown
            checksum INTEGER NOT NULL
        ) WITHOUT ROWID;
        """;

    public StreamEnd Read(StreamHead head)
    {
        using var rows = sql["SELECT last, state, checksum FROM stream_ends WHERE stream = ?"].Bind(head.Stream).Read();
        if (!rows.Next())
            return StreamEnd.Unknown;

        var last = rows.UnsignedInteger(0);
        var end = (StreamEnd)rows.Integer(1);
        if (ChecksumOf(head.Stream, last, end) == rows.Integer(2))
            return last == head.Last && Enum.IsDefined(end) ? end : StreamEnd.Unknown;

        onDamage("whether a publisher has ended");
        return StreamEnd.Unknown;
    }

    public void Save(StreamHead head)
    {
        if (head.End == StreamEnd.Unknown)
        {
            Remove(head.Stream);
            return;
        }

        sql["REPLACE INTO stream_ends VALUES (?, ?, ?, ?)"]
            .Bind(head.Stream).Bind((long)head.Last).Bind((long)head.End).Bind(ChecksumOf(head.Stream, head.Last, head.End)).Run();
    }

    public void Remove(StreamId stream) => sql["DELETE FROM stream_ends WHERE stream = ?"].Bind(stream).Run();

    /// <summary>Removes the rows of streams that are not in <see cref="StreamHeadTable"/>.</summary>
    public void RemoveOrphans() => sql["DELETE FROM stream_ends WHERE stream NOT IN (SELECT stream FROM heads)"].Run();

    private static long ChecksumOf(StreamId stream, ulong last, StreamEnd end) =>
        Checksum.Of([], stream.High, stream.Low, last, (ulong)end);
}
