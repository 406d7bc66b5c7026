using System.Buffers.Binary;
using System.Diagnostics;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>A message, and the nodes that have received it.</summary>
internal sealed class Message(int number, int publisher, int nodes)
{
    private readonly int[] _copies = new int[nodes];
    private readonly long[] _firstReceivedAt = new long[nodes];

    /// <summary>The index of the publishing node.</summary>
    public int Publisher { get; } = publisher;

    /// <summary>The <see cref="Stopwatch"/> timestamp of the publication.</summary>
    public long PublishedAt { get; } = Stopwatch.GetTimestamp();

    /// <summary>The number of a message that has arrived.</summary>
    public static int NumberOf(byte[] bytes) => BinaryPrimitives.ReadInt32LittleEndian(bytes);

    /// <summary>Returns the payload: the message number, padded to the length of a line of text.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[100];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, number);
        return bytes;
    }

    /// <summary>Records that a node has delivered a copy to its application.</summary>
    public void OnReceived(int node)
    {
        Interlocked.CompareExchange(ref _firstReceivedAt[node], Stopwatch.GetTimestamp(), 0);
        Interlocked.Increment(ref _copies[node]);
    }

    /// <summary>Returns the number of copies that a node has delivered, and the timestamp of the first.</summary>
    public (int Copies, long Since) At(int node) => (Volatile.Read(ref _copies[node]), Volatile.Read(ref _firstReceivedAt[node]));

    /// <summary>Returns the latency of the first copy at a node, or zero if none has arrived.</summary>
    public TimeSpan DelayAt(int node) =>
        At(node) is { Copies: > 0, Since: var since } ? Stopwatch.GetElapsedTime(PublishedAt, since) : default;

    /// <summary>Whether the first <paramref name="nodes"/> nodes all have the message.</summary>
    public bool IsReceivedBy(int nodes) => Enumerable.Range(0, nodes).All(node => node == Publisher || At(node).Copies > 0);
}
