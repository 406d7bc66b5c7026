using System.Runtime.InteropServices;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Simulation.Network;

namespace HyperToken.Simulation.Warm;

/// <summary>A generated routing table. It stores only peer indexes, which take a fifth of the memory of full table entries.</summary>
internal sealed class WarmTable : IBucketSource
{
    private readonly Network _network;
    private readonly int _owner;

    // Layout: the start offset of each bucket, the end offset of the last bucket, and then the contents of the buckets.
    private readonly UInt24[] _data;

    /// <param name="network">The shared data from which table entries are created.</param>
    /// <param name="owner">The peer that owns the table.</param>
    /// <param name="buckets">The peers in each bucket, farthest bucket first.</param>
    public WarmTable(Network network, int owner, List<int[]> buckets)
    {
        _network = network;
        _owner = owner;
        DepthCount = buckets.Count;
        _data = new UInt24[DepthCount + 1 + buckets.Sum(bucket => bucket.Length)];
        var place = DepthCount + 1;
        for (var depth = 0; depth < DepthCount; depth++)
        {
            _data[depth] = new UInt24(place);
            foreach (var peer in buckets[depth])
                _data[place++] = new UInt24(peer);
        }

        _data[DepthCount] = new UInt24(place);
    }

    public int DepthCount { get; }

    public int SizeAt(int depth) => depth < DepthCount ? _data[depth + 1].Value - _data[depth].Value : 0;

    public int PeerAt(int depth, int position) => _data[_data[depth].Value + position].Value;

    public TableEntry[] EntriesAt(int depth)
    {
        var entries = new TableEntry[SizeAt(depth)];
        for (var i = 0; i < entries.Length; i++)
        {
            var peer = PeerAt(depth, i);
            entries[i] = TableEntry.Known(_network.Contacts[peer], _network.SeenAt, _network.Links.RoundTrip(_owner, peer));
        }

        return entries;
    }

    internal sealed record Network(Contact[] Contacts, LinkModel Links, Instant SeenAt);

    /// <summary>A peer index in three bytes. A fourth byte would cost a third of a gigabyte in a network of a million peers.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly struct UInt24(int value)
    {
        private readonly ushort _low = (ushort)value;
        private readonly byte _high = checked((byte)(value >> 16));

        public int Value => (_high << 16) | _low;
    }
}
