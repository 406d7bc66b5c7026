namespace HyperToken.MultiNode.Faults;

/// <summary>
/// Keeps the nodes in one cluster. Seed nodes cannot do that: the first one forms a cluster of its own if the others are paused, and none
/// forms a cluster while the first is away.
/// </summary>
internal sealed class ClusterFormer(IReadOnlyList<SupervisedNode> nodes)
{
    /// <summary>Tells each new process which member to join, or to form a new cluster if the old one has ended.</summary>
    public async Task JoinAsync()
    {
        var joining = nodes.Where(node => node is { HasStarted: true, IsUp: false, IsStopping: false, IsPaused: false }).ToArray();
        var members = nodes.Where(node => node.IsUp || node.Joins == node.Node.ToString()).ToArray();
        if (members.Length == 0)
        {
            // A process that the old cluster has welcomed may still come up in it, so it has to end first.
            var welcomed = nodes.Where(node => node.Joins is not null).ToArray();
            await Task.WhenAll(welcomed.Select(node => node.EndAsync()));
            if (joining.Except(welcomed).FirstOrDefault() is { } founder)
                founder.Join(founder);

            return;
        }

        var contacts = Array.FindAll(members, member => member is { IsUp: true, IsStopping: false, IsPaused: false });
        foreach (var node in joining.Except(members))
        {
            if (contacts.Length > 0 && !contacts.Any(contact => node.Joins == contact.Node.ToString()))
                node.Join(contacts[0]);
        }
    }
}
