using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Events;
using HyperToken.Operations;
using HyperToken.Overlay.Supernode;
using HyperToken.Peers;

namespace HyperToken.Node.Up.Commands;

internal sealed class RolesCommand : ISlashCommand
{
    public string Usage => "/roles [PEER]";

    public string Description => "counts supernodes and leaves, or shows one peer's role and the peers it is attached to";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var network = context.Network;
        if (!network.HasRoles)
            throw new SlashCommandException("peers have no roles in this network; start it with --strategy supernode, hybrid or auto");
        if (argument.Length == 0)
            return new RolesEvent(RoleStatistics.Of(await network.InspectAsync(stop))!);

        var peer = PeerResolver.Resolve(argument, network);
        return RoleEvent.Of(peer, await peer.Peer.InspectAsync());
    }
}

internal sealed record RolesEvent(RoleStatistics Roles) : ProgramEvent("roles")
{
    public override IEnumerable<string> ToLines() =>
    [
        $"roles: {Roles.ToLine()}",
        $"  the peers estimate that the network has {Roles.EstimatedPeers} peers (min/avg/max)",
    ];
}

/// <summary>The result of <c>/roles PEER</c>.</summary>
/// <param name="Index">The peer's zero-based index, in start order.</param>
/// <param name="Id">The peer.</param>
/// <param name="Role">Its role.</param>
/// <param name="Score">Its own rating of its fitness as a supernode, 0 to 1.</param>
/// <param name="EstimatedPeers">Its estimate of the network's size; 0 if it has no estimate yet.</param>
/// <param name="Supernodes">The supernodes that a leaf is attached to. The first, its primary, forwards messages to it.</param>
/// <param name="PrimaryLeaves">Leaves that receive payloads from it.</param>
/// <param name="StandbyLeaves">Leaves that receive only announcements of new messages from it.</param>
internal sealed record RoleEvent(
    int Index,
    string Id,
    string Role,
    double Score,
    int EstimatedPeers,
    IReadOnlyList<string> Supernodes,
    IReadOnlyList<string> PrimaryLeaves,
    IReadOnlyList<string> StandbyLeaves) : ProgramEvent("role")
{
    public static RoleEvent Of(UpPeer peer, PeerReport report)
    {
        var role = RoleView.Of(report);
        return new RoleEvent(
            peer.Index, role.Id, role.Role!, role.Score, role.EstimatedPeers, role.Supernodes, role.PrimaryLeaves, role.StandbyLeaves);
    }

    /// <summary>A role in lower case.</summary>
    public static string NameOf(PeerRole role) => role.ToString().ToLowerInvariant();

    public override IEnumerable<string> ToLines()
    {
        yield return $"role of peer {Index} ({Id[..8]}): {Role}, score {Score:0.00}, about {EstimatedPeers} peers in the network";
        if (Supernodes.Count > 0)
            yield return $"  its primary supernode: {Supernodes[0][..8]}, standby: {Short(Supernodes.Skip(1))}";
        if (PrimaryLeaves.Count > 0)
            yield return $"  {PrimaryLeaves.Count} primary leaves: {Short(PrimaryLeaves)}";
        if (StandbyLeaves.Count > 0)
            yield return $"  {StandbyLeaves.Count} standby leaves: {Short(StandbyLeaves)}";
    }

    private static string Short(IEnumerable<string> ids) => string.Join(' ', ids.Select(id => id[..8]));
}
