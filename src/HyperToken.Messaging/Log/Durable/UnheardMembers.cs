namespace HyperToken.Messaging.Log;

/// <summary>
/// The members of the cluster that have not listed their streams to this replica of a topic. A member sends its cursors before that list,
/// so each of these may know a subscription that the replica does not. A member counts until it lists, or the cluster removes it.
/// </summary>
internal sealed class UnheardMembers(LogContext context, DurableTopic topic, LogPartners partners, DurableMembers members)
{
    /// <summary>Kept by address, because a member that has listed may lose its link afterwards.</summary>
    private readonly HashSet<string> _heard = [];

    public string[] Addresses { get; private set; } = [];

    /// <summary>The time since which there are any, or <see cref="Instant.Never"/>.</summary>
    public Instant Since { get; private set; } = Instant.Never;

    public void Update()
    {
        string[] expected = topic.IsReplica ? [.. partners.MembersWithPeers] : [];
        foreach (var member in members.Listed)
        {
            if (member.CopyOf(topic).HasListedToReplica)
                _heard.Add(member.Peer.ClusterAddress!);
            else
                _heard.Remove(member.Peer.ClusterAddress!);
        }

        _heard.IntersectWith(expected);
        Addresses = Array.FindAll(expected, address => !_heard.Contains(address));
        Since = Addresses is [] ? Instant.Never : Instant.Min(Since, context.Now);
    }
}
