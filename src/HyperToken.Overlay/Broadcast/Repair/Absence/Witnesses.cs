using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>The expired message that each contact has named since this peer last reported an absence.</summary>
internal sealed class Witnesses
{
    /// <summary>Two are enough to believe, and most of the first ones are still there when they are needed.</summary>
    private const int Capacity = 32;

    private readonly Dictionary<PeerId, (StreamId Stream, ulong Sequence)> _named = [];

    public void Add(in PeerId witness, ExpiredMessage expired)
    {
        if (_named.Count < Capacity || _named.ContainsKey(witness))
            _named[witness] = (expired.Stream, expired.Sequence);
    }

    public bool HasNamedAnother(in PeerId witness, ExpiredMessage expired) =>
        _named.TryGetValue(witness, out var named) && named != (expired.Stream, expired.Sequence);
}
