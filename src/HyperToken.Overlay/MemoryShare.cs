namespace HyperToken.Overlay;

/// <summary>The part of their usual size that large budgets have in this process. The default is all of it.</summary>
/// <param name="Lacking">The part that they lose, from 0 to 1.</param>
internal readonly record struct MemoryShare(double Lacking)
{
    /// <summary>The memory for which the usual sizes are made: the heap that .NET takes in a container of 1 GiB.</summary>
    public const long Plenty = 768 << 20;

    /// <summary>Returns the share of a process whose heap may grow to so many bytes. Zero stands for an unknown limit.</summary>
    public static MemoryShare For(long available) => available is <= 0 or >= Plenty ? default : new(1 - ((double)available / Plenty));

    /// <summary>Returns a budget, rounded up to whole MiB.</summary>
    public int Of(int usual) => (int)Math.Min(usual, (long)Math.Ceiling(Math.Round(usual * (1 - Lacking)) / (1 << 20)) << 20);
}
