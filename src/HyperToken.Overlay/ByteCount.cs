using System.Runtime.CompilerServices;

namespace HyperToken.Overlay;

/// <summary>
/// The bytes of one owner, which may share its limit with others. This is a mutable struct: keep it in a field and never copy it.
/// </summary>
internal struct ByteCount
{
    private long _own;
    private StrongBox<long>? _shared;

    /// <summary>The bytes that count against the limit.</summary>
    public readonly long Total => _shared?.Value ?? _own;

    public void Add(long bytes)
    {
        _own += bytes;
        _shared?.Value += bytes;
    }

    /// <summary>Moves this owner's bytes into a sum with others, or with null out of it.</summary>
    public void ShareWith(StrongBox<long>? sum)
    {
        _shared?.Value -= _own;
        _shared = sum;
        _shared?.Value += _own;
    }
}
