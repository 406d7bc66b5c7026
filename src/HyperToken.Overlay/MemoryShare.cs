namespace HyperToken.Overlay;

/// <summary>Scales large memory budgets down in a process with a small heap. The default value leaves them unchanged.</summary>
/// <param name="Lacking">The fraction by which budgets shrink, from 0 to 1.</param>
internal readonly record struct MemoryShare(double Lacking)
{
    /// <summary>The heap size that the default budgets assume: .NET's heap limit in a container of 1 GiB.</summary>
    public const long Plenty = 768 << 20;

    /// <summary>Returns the share for a heap limit in bytes. Zero means that the limit is unknown.</summary>
    public static MemoryShare For(long available) => available is <= 0 or >= Plenty ? default : new(1 - ((double)available / Plenty));

    /// <summary>Scales a default budget, and rounds it up to whole MiB.</summary>
    public int Of(int usual) => (int)Math.Min(usual, (long)Math.Ceiling(Math.Round(usual * (1 - Lacking)) / (1 << 20)) << 20);
}
