namespace HyperToken.Benchmarks.SlowLinks;

/// <summary>The behaviour of the receiver under test.</summary>
internal enum Receiver
{
    /// <summary>Reads everything. This is the baseline for the other cases.</summary>
    Reads,

    /// <summary>Never reads.</summary>
    Stops,

    /// <summary>Reads 1 KB a second.</summary>
    Trickles,

    /// <summary>Disconnects in the middle of a frame and reconnects, once a second.</summary>
    IsCut,
}
