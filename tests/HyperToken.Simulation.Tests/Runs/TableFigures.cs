using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Tests.Runs;

/// <summary>Statistics about the routing tables of all live peers.</summary>
/// <param name="ContactsPerBucket">The average number of contacts in the bucket at each depth, farthest bucket first.</param>
/// <param name="InDegree">For each live peer, the number of live peers that have it in their table.</param>
internal sealed record TableFigures(IReadOnlyList<double> ContactsPerBucket, IReadOnlyList<int> InDegree)
{
    /// <summary>The Gini coefficient of <see cref="InDegree"/>: how unevenly peers are known to others.</summary>
    public double InDegreeGini => Evenness.Of(InDegree.Select(count => (long)count)).Gini;

    public static TableFigures Of(SimulationWorld world)
    {
        var inDegree = new int[world.Peers.Length];
        var sums = new List<long>();
        var alive = world.Alive.ToArray();
        foreach (var peer in alive)
        {
            var table = peer.Local!.Peer.Neighbours.Table;
            for (var bucket = PeerId.Bits - 1; bucket >= table.LowestBucket; bucket--)
            {
                var depth = PeerId.Bits - 1 - bucket;
                while (sums.Count <= depth)
                    sums.Add(0);

                sums[depth] += table.Bucket(bucket).Length;
                foreach (ref readonly var entry in table.Bucket(bucket))
                    inDegree[world.Directory.IndexOf(entry.Contact.Id)]++;
            }
        }

        return new TableFigures([.. sums.Select(sum => (double)sum / alive.Length)], [.. alive.Select(peer => inDegree[peer.Index])]);
    }
}
