using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Sqlite.Log;

namespace HyperToken.Sqlite.Tests;

/// <summary>A folder for log files, and entries to put into them.</summary>
public abstract class LogFileTest : IDisposable
{
    private protected static readonly StreamId Alice = new(1, 2);
    private protected static readonly StreamId Bob = new(ulong.MaxValue, 4);
    private protected static readonly SubscriptionKey Billing = new("orders", "billing");
    private protected static readonly LogBatch Nothing = new([], [], [], new Dictionary<SubscriptionKey, byte[]>());

    protected string Folder { get; } = Directory.CreateTempSubdirectory("hypertoken-").FullName;

    protected List<string> Warnings { get; } = [];

    public void Dispose()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected static Instant Second(long second) => new(second * TimeSpan.MicrosecondsPerSecond);

    /// <summary>Returns one of Alice's messages. It arrived at the second of its number.</summary>
    private protected static LogEntry Entry(int number, int bytes = 300) => new(
        Alice,
        (ulong)number,
        (ulong)number,
        Second(number),
        System.Text.Encoding.ASCII.GetBytes($"message {number}".PadRight(bytes, '.')),
        IsChunked: false);

    private protected static void Write(SqliteLog log, params IEnumerable<LogEntry> entries) =>
        log.Write(Nothing with { Entries = [.. entries] }, Instant.Zero);

    private protected static int[] Numbers(SqliteLog log, StreamId? stream = null) =>
        [.. log.Read(stream ?? Alice, 0, int.MaxValue).Select(entry => (int)entry.Last)];

    private protected static string Describe(LogEntry entry) =>
        $"{entry.Stream.Low} {entry.First}-{entry.Last} {entry.At.Micros} {entry.IsChunked} {Convert.ToHexString(entry.Bytes.Span)}";

    private protected static void AssertIsSound(SqliteLog log) =>
        Assert.Equal(1, log.Connection.QueryInt64("SELECT min(integrity_check = 'ok') FROM pragma_integrity_check"));

    private protected string PathOf(string name) => Path.Combine(Folder, name);

    /// <summary>Runs statements as another program would.</summary>
    private protected void Run(string text, string name = "log")
    {
        using var connection = Connections.Create(PathOf(name));
        connection.Open();
        connection.Run(text);
    }

    /// <summary>Creates a file as the first version of format 1 wrote it.</summary>
    private protected void CreateOldFile(string name = "log") =>
        Run(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Log", "format-1.sql")), name);

    /// <summary>Damages every occurrence of a text in a closed file.</summary>
    private protected void FlipBitIn(ReadOnlySpan<byte> text, string name = "log")
    {
        var bytes = File.ReadAllBytes(PathOf(name));
        do
            bytes[bytes.AsSpan().IndexOf(text)] ^= 1;
        while (bytes.AsSpan().IndexOf(text) >= 0);

        File.WriteAllBytes(PathOf(name), bytes);
    }

    private protected SqliteLog Open(string name = "log", LogSettings? settings = null) =>
        new((settings ?? new LogSettings { Sync = false }) with { Path = PathOf(name) }, (_, text) => Warnings.Add(text));
}
