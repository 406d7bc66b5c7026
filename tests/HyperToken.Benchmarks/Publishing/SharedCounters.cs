using System.IO.MemoryMappedFiles;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>
/// Shared memory in which the subscribers of one system count the messages that they receive. It gives every system the same flow control
/// without additional messages.
/// </summary>
internal sealed class SharedCounters : IDisposable
{
    /// <summary>A cache line for each pair of nodes, so that subscribers do not slow each other down.</summary>
    private const int CellLength = 64;

    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _cells;

    public SharedCounters(string path, int nodes)
    {
        Nodes = nodes;
        var stream = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        _file = MemoryMappedFile.CreateFromFile(stream, null, 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, false);
        _cells = _file.CreateViewAccessor();
    }

    public int Nodes { get; }

    /// <summary>Creates a file of zeroed counters and returns its path. The caller deletes the file.</summary>
    public static string CreateFile(int nodes)
    {
        var path = Path.GetTempFileName();
        File.WriteAllBytes(path, new byte[nodes * nodes * CellLength]);
        return path;
    }

    public int[] OthersThan(int node) => [.. Enumerable.Range(0, Nodes).Where(other => other != node)];

    public long Count(int publisher, int subscriber) => _cells.ReadInt64(CellOf(publisher, subscriber));

    public void SetCount(int publisher, int subscriber, long count) => _cells.Write(CellOf(publisher, subscriber), count);

    public bool IsGreeted(int publisher, int subscriber) => _cells.ReadBoolean(CellOf(publisher, subscriber) + sizeof(long));

    public void SetGreeted(int publisher, int subscriber) => _cells.Write(CellOf(publisher, subscriber) + sizeof(long), true);

    public void Dispose()
    {
        _cells.Dispose();
        _file.Dispose();
    }

    private int CellOf(int publisher, int subscriber) => ((publisher * Nodes) + subscriber) * CellLength;
}
