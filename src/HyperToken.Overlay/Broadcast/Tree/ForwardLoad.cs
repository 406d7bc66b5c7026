using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Counts the payloads that this peer has forwarded recently. The count decays to about a third in five minutes. Acknowledgements
/// carry it, so that peers can spare contacts that are known to many and would be chosen as delegates too often.
/// </summary>
internal sealed class ForwardLoad
{
    private const double DecayMicros = 300e6;
    private double _count;
    private Instant _at;

    /// <summary>Counts a forwarded payload.</summary>
    public void Add(Instant now)
    {
        Decay(now);
        _count++;
    }

    /// <summary>Returns the current count, at most 65,535.</summary>
    public ushort Read(Instant now)
    {
        Decay(now);
        return (ushort)Math.Min(ushort.MaxValue, _count);
    }

    private void Decay(Instant now)
    {
        // The decay within a second is negligible, so skip it.
        if (now.Micros - _at.Micros < 1_000_000)
            return;

        _count *= Math.Exp((_at.Micros - now.Micros) / DecayMicros);
        _at = now;
    }
}

/// <summary>
/// Chooses the number of subtrees that a peer divides its part of the id space into. Kademlia keeps old contacts, so some peers are in most
/// routing tables and would forward far more than others. A peer with an above-average load therefore makes fewer and larger subtrees,
/// which leaves more work to lesser-known peers. Larger subtrees take more hops, so this is limited when a message is already late, that
/// is, has taken more hops than expected. Only peers with an extreme load, such as the one that everybody joined through, are spared even
/// then.
/// </summary>
internal static class FanOutBudget
{
    /// <summary>Differences of fewer payloads than this count as noise.</summary>
    private const double LoadOffset = 100;

    /// <summary>The fan-out is divided by this power of the load relative to the average.</summary>
    private const int Steepness = 6;

    /// <summary>The smallest share of the full fan-out, normally and for late messages.</summary>
    private const double MinShare = 1 / 4.0;
    private const double MinShareWhenLate = 2 / 3.0;

    /// <summary>A load above this multiple of the average, plus a margin, is extreme.</summary>
    private const double Overload = 1.5;

    /// <summary>
    /// One hop with full fan-out reduces the height (the number of id bits that vary within a subtree) by about this much.
    /// </summary>
    private const int BitsPerHop = 5;

    /// <summary>A message is late if its height exceeds that expected after its hops by more than this: about 2.5 hops.</summary>
    private const int SlackBits = 12;

    /// <summary>A message that is late by this many further hops gets the full fan-out, so the deepest branches grow no deeper.</summary>
    private const int MaxLateHops = 2;

    /// <summary>
    /// The number of subtrees for a chunk, normally and on the slowest connections. Each copy takes time to send, so more subtrees
    /// would not be served sooner.
    /// </summary>
    private const int MaxChunkFanOut = 12;
    private const int MinChunkFanOut = 4;

    /// <summary>The time that a chunk may wait behind others: less than a hop takes between distant peers.</summary>
    private static readonly TimeSpan ChunkWait = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the number of subtrees. Each bucket gets at least one.</summary>
    /// <param name="fanOut">The number of subtrees for a peer with an average load.</param>
    /// <param name="load">This peer's load.</param>
    /// <param name="meanLoad">The average load of other peers.</param>
    /// <param name="hops">The hop count of the frames to send.</param>
    /// <param name="below">The height to serve: the buckets below this one.</param>
    public static int Of(int fanOut, double load, double meanLoad, int hops, int below)
    {
        var ratio = (load + LoadOffset) / (meanLoad + LoadOffset);
        if (ratio <= 1)
            return fanOut;

        var isSpared = load > (Overload * meanLoad) + (2 * LoadOffset) || !IsLate(hops, below);
        var leastShare = isSpared ? MinShare : IsLate(hops - MaxLateHops, below) ? 1 : MinShareWhenLate;
        var share = Math.Max(leastShare, Math.Pow(ratio, -Steepness));
        return Math.Max(1, (int)(fanOut * share));
    }

    /// <summary>
    /// Returns the number of subtrees for a chunk of a large message. Where this peer's own connection is slow, all its frames wait
    /// for each other, and others can forward them sooner.
    /// </summary>
    /// <param name="fanOut">The number of subtrees for a small message.</param>
    /// <param name="lateness">By how much responses were late recently.</param>
    public static int OfChunk(int fanOut, TimeSpan lateness)
    {
        var max = Math.Min(fanOut, MaxChunkFanOut);
        return lateness <= ChunkWait ? max : Math.Min(max, Math.Max(MinChunkFanOut, (int)(max * (ChunkWait / lateness))));
    }

    private static bool IsLate(int hops, int below) => hops * BitsPerHop > PeerId.Bits - below + SlackBits;
}
