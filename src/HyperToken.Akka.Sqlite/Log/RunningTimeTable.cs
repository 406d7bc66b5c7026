using System.Buffers.Binary;

namespace HyperToken.Sqlite.Log;

/// <summary>Stores the state of <see cref="EntryAges"/> in one row.</summary>
/// <param name="sql">The file.</param>
/// <param name="onDamage">Called with a description of each damaged row.</param>
internal sealed class RunningTimeTable(Statements sql, Action<string> onDamage)
{
    public const string Schema = """
        CREATE TABLE IF NOT EXISTS running_time (
            id INTEGER PRIMARY KEY,     -- always 1
            micros INTEGER NOT NULL,    -- how long peers have had the file open
            marks BLOB NOT NULL,        -- three little-endian int64 each: a running time, the last entry's id then, its checksum
            checksum INTEGER NOT NULL
        );
        """;

    private const int MarkBytes = 3 * sizeof(long);

    /// <summary>
    /// Returns how long peers have had the file open, and each <see cref="AgeMark"/>. Returns zero and no marks if the row is missing or
    /// damaged.
    /// </summary>
    public (TimeSpan RunningTime, List<AgeMark> Marks) Read()
    {
        using var rows = sql["SELECT micros, marks, checksum FROM running_time"].Read();
        if (!rows.Next())
            return (TimeSpan.Zero, []);
        if (Checksum.Of(rows.Bytes(1), rows.UnsignedInteger(0)) != rows.Integer(2))
        {
            onDamage("the ages of the messages");
            return (TimeSpan.Zero, []);
        }

        var marks = new List<AgeMark>();
        for (var rest = rows.Bytes(1); rest.Length >= MarkBytes; rest = rest[MarkBytes..])
            marks.Add(new AgeMark(TimeSpan.FromMicroseconds(Field(rest, 0)), Field(rest, 1), Field(rest, 2)));

        return (TimeSpan.FromMicroseconds(rows.Integer(0)), marks);

        static long Field(ReadOnlySpan<byte> mark, int index) => BinaryPrimitives.ReadInt64LittleEndian(mark[(index * sizeof(long))..]);
    }

    public void Save(TimeSpan runningTime, List<AgeMark> marks)
    {
        var bytes = new byte[marks.Count * MarkBytes];
        foreach (var (index, field) in marks.SelectMany(mark => new[] { MicrosOf(mark.RunningTime), mark.LastId, mark.Checksum }).Index())
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(index * sizeof(long)), field);

        var micros = MicrosOf(runningTime);
        sql["REPLACE INTO running_time VALUES (1, ?, ?, ?)"].Bind(micros).Bind(bytes).Bind(Checksum.Of(bytes, (ulong)micros)).Run();
    }

    private static long MicrosOf(TimeSpan time) => time.Ticks / TimeSpan.TicksPerMicrosecond;
}

/// <summary>
/// Records that all entries up to an id had been written at a running time. The checksum is that of the entry with this id.
/// </summary>
internal readonly record struct AgeMark(TimeSpan RunningTime, long LastId, long Checksum);
