namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>How a large broadcast is cut, and how its chunks leave their origin.</summary>
/// <param name="MaxBytes">The maximum length of a chunk.</param>
/// <param name="UsesFirstHops">Whether the origin sends each chunk to one peer, which forwards it to the others.</param>
internal readonly record struct ChunkLayout(int MaxBytes, bool UsesFirstHops)
{
    /// <summary>The speed in bytes per second that is assumed until a line has been a limit: 1 Gbit/s.</summary>
    private const double UsualRate = 125e6;

    /// <summary>Where lines are the limit: short chunks pass many hops quickly, and all peers share the upload.</summary>
    public static readonly ChunkLayout Ordinary = new(Chunk.MaxBytes, UsesFirstHops: true);

    /// <summary>How long wider chunks or further copies may occupy the line, in return for the work that they save.</summary>
    private static readonly TimeSpan MaxLineTime = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns the layout for the members of a closed cluster, where CPU time is usually the limit.</summary>
    public static ChunkLayout AmongMembers(int length, int receivers, UplinkBacklog line, long waitingBytes)
    {
        var affordableBytes = (line.Rate ?? UsualRate) * MaxLineTime.TotalSeconds;
        if (Chunk.MaxWideBytes > affordableBytes)
            return Ordinary;

        // A message has at least two chunks.
        var maxBytes = Math.Min(Chunk.MaxWideBytes, length - 1);
        return new ChunkLayout(maxBytes, UsesFirstHops: line.Bytes + waitingBytes + ((long)receivers * length) > affordableBytes);
    }
}
