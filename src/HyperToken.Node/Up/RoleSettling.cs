using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Peers;

namespace HyperToken.Node.Up;

/// <summary>
/// Decides when the roles of a new network have settled: the number of supernodes is half to twice the target for the network's size, every
/// leaf is attached to enough supernodes, and no peer is about to change its role. With the auto strategy, no peer may have switched
/// strategy for twice <c>hypertoken.auto.dwell</c>, the minimum time between two switches.
/// </summary>
internal sealed class RoleSettling
{
    /// <summary>The wait ends after this time, because with some settings no peer ever qualifies as a supernode.</summary>
    public static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(60);

    /// <summary>How often to poll the peers.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly PeerSettings _settings;
    private long _changes = -1;
    private TimeSpan _unchangedSince;

    public RoleSettling(PeerSettings settings) => _settings = settings;

    /// <summary>Records whether a peer has switched strategy since the last poll, and returns whether the roles have settled.</summary>
    /// <param name="reports">All live peers.</param>
    /// <param name="elapsed">The time since the wait began.</param>
    public bool RecordAndCheckSettled(IReadOnlyCollection<PeerReport> reports, TimeSpan elapsed)
    {
        // A peer reports Auto only until it has chosen its first strategy.
        var strategies = reports.Select(report => report.Strategy).Distinct().ToList();
        if (strategies.Contains(RoutingStrategy.Auto))
            return false;

        var changes = reports.Sum(report => report.Counters.StrategyChanges);
        if (changes != _changes)
        {
            _changes = changes;
            _unchangedSince = elapsed;
        }

        if (_settings.Strategy == RoutingStrategy.Auto && elapsed - _unchangedSince < 2 * _settings.Auto.Dwell)
            return false;

        // Near a size at which auto switches, peers may follow different strategies. Then there is no target number of supernodes.
        return strategies.Count > 1 || !StrategyPlans.HasRoles(strategies[0]) || AreRolesSettled(reports, _settings.Supernode);
    }

    private static bool AreRolesSettled(IReadOnlyCollection<PeerReport> reports, SupernodeSettings settings)
    {
        var supernodes = reports.Count(report => report.Role?.Snapshot.Role == PeerRole.Supernode);
        var target = Math.Min(reports.Count, SupernodeTarget.Of(reports.Count, settings));
        var requiredPerLeaf = Math.Min(settings.SupernodesPerLeaf, supernodes);
        return 2 * supernodes >= target
            && supernodes <= 2 * target
            && reports.All(report => report.Role?.Snapshot is { } role
                && (role.Role == PeerRole.Supernode || (role.Role == PeerRole.Leaf && role.Supernodes.Count >= requiredPerLeaf)));
    }
}
