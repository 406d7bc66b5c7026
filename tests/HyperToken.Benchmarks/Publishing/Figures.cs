namespace HyperToken.Benchmarks.Publishing;

/// <summary>The results of one case on one system.</summary>
internal sealed record Figures
{
    public required double PerSecond { get; init; }

    /// <summary>The CPU time per delivery, summed over all nodes and the broker.</summary>
    public required double CpuMicros { get; init; }

    /// <summary>The bytes per delivery that the publishing nodes allocated, including the messages themselves.</summary>
    public required double AllocatedByPublishers { get; init; }

    /// <summary>The bytes per delivery that the other nodes allocated, or null if all nodes publish.</summary>
    public required double? AllocatedBySubscribers { get; init; }

    /// <summary>Milliseconds from the call to the subscriber, in ascending order. Only a case with a fixed rate has them.</summary>
    public required double[] Delays { get; init; }

    public double? Delay(int percentile) => Delays is [] ? null : Delays[(int)((long)Delays.Length * percentile / 100)];
}
