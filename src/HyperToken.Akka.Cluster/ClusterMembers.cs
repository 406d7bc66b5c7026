using Akka.Actor;
using Akka.Cluster;
using HyperToken.Seeds;

namespace HyperToken.Clustering;

/// <summary>
/// Provides the other members of an Akka cluster as bootstrap peers. Unreachable members are skipped until they are reachable again.
/// </summary>
/// <param name="system">This node.</param>
/// <param name="role">The role that members must have; null for all members.</param>
internal sealed class ClusterMembers(ActorSystem system, string? role = null) : IMemberSource
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long to wait for this node to join its cluster. A node that restarts immediately often joins only at its second attempt, which
    /// Akka.Cluster makes after 10 seconds.
    /// </summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(15);

    /// <inheritdoc />
    public async Task<IReadOnlyList<string>> FindAsync(CancellationToken stop)
    {
        var cluster = Cluster.Get(system);
        var protocol = cluster.SelfAddress.Protocol;
        var seeds = cluster.Settings.SeedNodes;
        if (cluster.State.Members.IsEmpty && !seeds.IsEmpty && seeds.All(seed => seed.Protocol != protocol))
            throw new SeedException(
                $"{system.Name} has not joined its cluster: "
                + $"akka.cluster.seed-nodes must begin with {protocol}://, as its own address does.");

        await WaitForLeaderAsync(system, JoinTimeout, stop).ConfigureAwait(false);
        var state = cluster.State;
        if (state.Members.IsEmpty)
        {
            var hint = seeds.IsEmpty
                ? " It has no seed nodes (akka.cluster.seed-nodes), so it waits for a bootstrap or for Cluster.Join."
                : " Do its seed nodes run (akka.cluster.seed-nodes)?";
            throw new SeedException($"{system.Name} has not joined its cluster, which would name the other peers.{hint}");
        }

        var members = state.Members.Except(state.Unreachable)
            .Where(member =>
                member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up && (role is null || member.HasRole(role)))
            .Select(member => member.Address)
            .Where(address => address != cluster.SelfAddress);
        return [.. members.Select(address => address.ToString())];
    }

    /// <summary>Waits for the cluster, up to a limit. A joining node learns the members one by one, and the leader last.</summary>
    internal static async Task WaitForLeaderAsync(ActorSystem system, TimeSpan limit, CancellationToken stop)
    {
        for (var waited = TimeSpan.Zero; waited < limit && Cluster.Get(system).State.Leader is null; waited += PollInterval)
            await Task.Delay(PollInterval, stop).ConfigureAwait(false);
    }
}
