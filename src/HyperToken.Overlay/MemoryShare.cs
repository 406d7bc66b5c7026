namespace HyperToken.Overlay;

/// <summary>Scales large memory budgets down in a process with a small heap. The default value leaves them unchanged.</summary>
/// <param name="Reduction">The fraction by which budgets shrink, from 0 to 1.</param>
internal readonly record struct MemoryShare(double Reduction)
{
    /// <summary>The heap size that the default budgets assume: .NET's heap limit in a container of 1 GiB.</summary>
    public const long ReferenceHeapBytes = 768 << 20;

    /// <summary>Returns the share for a heap limit in bytes. Zero means that the limit is unknown.</summary>
    public static MemoryShare For(long available) =>
        available is <= 0 or >= ReferenceHeapBytes ? default : new(1 - ((double)available / ReferenceHeapBytes));

    /// <summary>Scales a default budget, and rounds it up to whole MiB.</summary>
    public int Scale(int defaultBytes) =>
        (int)Math.Min(defaultBytes, (long)Math.Ceiling(Math.Round(defaultBytes * (1 - Reduction)) / (1 << 20)) << 20);
}
