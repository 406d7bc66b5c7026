using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Records;

/// <summary>
/// A cache of recent searches for leaves, including failed ones. Entries are short-lived because leaves move. When the cache is
/// full, the oldest entry is dropped.
/// </summary>
internal sealed class LocatedLeaves
{
    private const int Capacity = 1024;
    private static readonly TimeSpan HitLifetime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MissLifetime = TimeSpan.FromSeconds(2);
    private readonly Dictionary<PeerId, Located> _located = [];
    private readonly Queue<PeerId> _order = [];

    public void Set(LocateResult result, SignedRecord? record, Instant now)
    {
        if (!_located.ContainsKey(result.Leaf))
        {
            if (_order.Count >= Capacity)
                _located.Remove(_order.Dequeue());

            _order.Enqueue(result.Leaf);
        }

        _located[result.Leaf] = new Located(result.Supernodes, record?.Sequence ?? 0, now + (result.Found ? HitLifetime : MissLifetime));
    }

    /// <summary>Returns the cached result for a leaf, or null if there is none or it has expired.</summary>
    public Located? Find(in PeerId leaf, Instant now) =>
        _located.TryGetValue(leaf, out var located) && located.Until > now ? located : null;

    /// <summary>A cached result.</summary>
    /// <param name="Supernodes">The leaf's supernodes, or none if it was not found.</param>
    /// <param name="Sequence">The sequence number of its record, or 0 without one.</param>
    /// <param name="Until">The time at which the entry expires.</param>
    public sealed record Located(IReadOnlyList<Contact> Supernodes, ulong Sequence, Instant Until);
}
