using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Simulation.Network;

namespace HyperToken.Simulation.Warm;

/// <summary>A generated routing table as the indexes of its contacts, which take a quarter of the memory of their entries.</summary>
internal sealed class WarmTable : IBucketSource
{
    private readonly Network _network;
    private readonly int _owner;

    // The place at which each bucket begins, the place at which the last one ends, and then the buckets.
    private readonly int[] _data;

    /// <param name="network">What entries are made of.</param>
    /// <param name="owner">The peer that owns the table.</param>
    /// <param name="buckets">The peers in each bucket, farthest bucket first.</param>
    public WarmTable(Network network, int owner, List<int[]> buckets)
    {
        (_network, _owner, Depths) = (network, owner, buckets.Count);
        _data = new int[Depths + 1 + buckets.Sum(bucket => bucket.Length)];
        _data[0] = Depths + 1;
        for (var depth = 0; depth < Depths; depth++)
        {
            buckets[depth].CopyTo(_data, _data[depth]);
            _data[depth + 1] = _data[depth] + buckets[depth].Length;
        }
    }

    public int Depths { get; }

    public ReadOnlySpan<int> PeersAt(int depth) => depth < Depths ? _data.AsSpan(_data[depth].._data[depth + 1]) : [];

    public int SizeAt(int depth) => PeersAt(depth).Length;

    public TableEntry[] EntriesAt(int depth)
    {
        var peers = PeersAt(depth);
        var entries = new TableEntry[peers.Length];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = TableEntry.Known(_network.Contacts[peers[i]], _network.SeenAt, _network.Links.RoundTrip(_owner, peers[i]));

        return entries;
    }

    internal sealed record Network(Contact[] Contacts, LinkModel Links, Instant SeenAt);
}
