using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// An estimate of the network's size by one supernode. It estimates the number of supernodes from the density of its routing table, and
/// averages that with the estimates of other supernodes. It also averages their numbers of leaves.
/// </summary>
/// <param name="Supernodes">The estimated number of supernodes, at least 1.</param>
/// <param name="Leaves">The average number of primary leaves per supernode.</param>
internal readonly record struct SupernodeCensus(double Supernodes, double Leaves)
{
    /// <summary>The estimated number of peers, leaves included, at least 1.</summary>
    public double Peers => Supernodes * (1 + Leaves);

    /// <summary>Returns the number of supernodes that the network lacks, negative if there are too many.</summary>
    public double Shortage(SupernodeSettings settings) => SupernodeTarget.Of((int)Math.Ceiling(Peers), settings) - Supernodes;

    /// <param name="table">The peer's routing table, which contains only supernodes.</param>
    /// <param name="primaryLeafCount">The number of leaves that get their payloads from this peer.</param>
    /// <param name="reports">The supernodes with a recent load report.</param>
    public static SupernodeCensus Of(NeighbourSnapshot table, int primaryLeafCount, IEnumerable<SupernodeDirectory.Entry> reports)
    {
        double supernodes = NetworkSize.Estimate(table);
        double leaves = primaryLeafCount;
        var estimates = 1;
        var loads = 1;
        foreach (var known in reports)
        {
            leaves += known.PrimaryLeaves;
            loads++;
            if (known.Supernodes == 0)
                continue;

            supernodes += known.Supernodes;
            estimates++;
        }

        supernodes /= estimates;
        return new SupernodeCensus(supernodes, leaves / loads);
    }
}

/// <summary>Computes how many supernodes a network should have.</summary>
internal static class SupernodeTarget
{
    /// <summary>
    /// Returns the highest of these, rounded up: the square root of the network's size, one for every
    /// <see cref="SupernodeSettings.LeavesPerSupernode"/> peers, and <see cref="SupernodeSettings.MinSupernodes"/>. It never
    /// exceeds the number of peers.
    /// </summary>
    /// <param name="networkSize">The estimated number of peers, at least 1.</param>
    /// <param name="settings">The peer's settings.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="networkSize"/> is below 1.</exception>
    public static int Of(int networkSize, SupernodeSettings settings)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(networkSize, 1);
        ArgumentNullException.ThrowIfNull(settings);
        var byRoot = Math.Sqrt(networkSize);
        var byLeaves = networkSize / (double)settings.LeavesPerSupernode;
        var wanted = Math.Max(settings.MinSupernodes, Math.Ceiling(Math.Max(byRoot, byLeaves)));
        return (int)Math.Min(wanted, networkSize);
    }
}
