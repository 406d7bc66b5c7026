namespace HyperToken.Benchmarks.Publishing;

/// <summary>What came of one case with one system.</summary>
internal sealed record Figures
{
    public required double PerSecond { get; init; }

    /// <summary>CPU time a delivery, of all nodes and the broker.</summary>
    public required double CpuMicros { get; init; }

    /// <summary>Bytes a delivery that the publishing nodes have allocated. The messages themselves are among them.</summary>
    public required double AllocatedByPublishers { get; init; }

    /// <summary>Bytes a delivery that the other nodes have allocated, if there are any.</summary>
    public required double? AllocatedBySubscribers { get; init; }

    /// <summary>Milliseconds from the call to the subscriber, in ascending order. Only a case with a fixed rate has them.</summary>
    public required double[] Delays { get; init; }

    public double? Delay(int percentile) => Delays is [] ? null : Delays[(int)((long)Delays.Length * percentile / 100)];
}
