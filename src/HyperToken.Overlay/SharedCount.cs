using System.Runtime.CompilerServices;

namespace HyperToken.Overlay;

/// <summary>
/// An amount of one owner, which may share its limit with others. This is a mutable struct: keep it in a field and never copy it.
/// </summary>
internal struct SharedCount
{
    private StrongBox<long>? _shared;

    public long Own { get; private set; }

    /// <summary>The amount that counts against the limit.</summary>
    public readonly long Total => _shared?.Value ?? Own;

    public void Add(long amount)
    {
        Own += amount;
        _shared?.Value += amount;
    }

    /// <summary>Moves this owner's amount into a sum with others, or with null out of it.</summary>
    public void ShareWith(StrongBox<long>? sum)
    {
        _shared?.Value -= Own;
        _shared = sum;
        _shared?.Value += Own;
    }
}
