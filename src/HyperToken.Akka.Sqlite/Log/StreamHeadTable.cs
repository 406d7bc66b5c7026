using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Sqlite.Log;

/// <summary>Stores the head of each stream in a log file: its publisher, latest sequence number and other metadata.</summary>
/// <param name="sql">The file.</param>
/// <param name="onDamage">Called with a description of each damaged row.</param>
internal sealed class StreamHeadTable(Statements sql, Action<string> onDamage)
{
    /// <summary>The column <c>filled</c> stores <see cref="StreamHead.FileCompleteUpTo"/>.</summary>
    public const string Schema = """
        CREATE TABLE heads (
            stream BLOB PRIMARY KEY,
            publisher BLOB NOT NULL,    -- its id; empty if unknown
            last INTEGER NOT NULL,      -- the highest number that the peer has heard of
            first_at INTEGER NOT NULL,
            last_at INTEGER NOT NULL,
            forget_at INTEGER NOT NULL,
            filled INTEGER NOT NULL,    -- up to here, the file has got all that anybody had
            own INTEGER NOT NULL,       -- 1 if this node is the publisher
            signed INTEGER NOT NULL,    -- 1 if its messages are known to be signed
            checksum INTEGER NOT NULL
        ) WITHOUT ROWID;
        """;

    public List<StreamHead> Read()
    {
        var heads = new List<StreamHead>();
        using var rows =
            sql["SELECT stream, publisher, last, first_at, last_at, forget_at, filled, own, signed, checksum FROM heads"].Read();
        while (rows.Next())
        {
            PeerId? publisher = rows.Bytes(1) is { Length: PeerId.Size } id ? new PeerId(id) : null;
            var head = new StreamHead(
                rows.Stream(0), publisher, rows.UnsignedInteger(2), rows.Time(3), rows.Time(4), rows.Time(5), rows.UnsignedInteger(6),
                rows.Integer(7) != 0,
                rows.Integer(8) != 0);
            if (ChecksumOf(head) == rows.Integer(9))
                heads.Add(head);
            else
                onDamage("the latest sequence number of a publisher");
        }

        return heads;
    }

    public void Save(StreamHead head) => sql["REPLACE INTO heads VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"]
        .Bind(head.Stream)
        .Bind(head.Publisher?.ToByteArray())
        .Bind((long)head.Last)
        .Bind(head.FirstAt)
        .Bind(head.LastAt)
        .Bind(head.ForgetAt)
        .Bind((long)head.FileCompleteUpTo).Bind(head.IsOwn).Bind(head.IsSigned).Bind(ChecksumOf(head)).Run();

    public void Remove(StreamId stream) => sql["DELETE FROM heads WHERE stream = ?"].Bind(stream).Run();

    private static long ChecksumOf(StreamHead head) => Checksum.Of(
        head.Publisher?.ToByteArray(), head.Stream.High, head.Stream.Low, head.Last,
        (ulong)head.FirstAt.Micros, (ulong)head.LastAt.Micros, (ulong)head.ForgetAt.Micros, head.FileCompleteUpTo, head.IsOwn ? 1u : 0u,
        head.IsSigned ? 1u : 0u);
}
