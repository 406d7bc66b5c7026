using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Hosting;

/// <summary>
/// Lists the members of the node's cluster, and the peers that it has links to. The peer's thread makes a new table for each
/// change, so the log and the topics read the same one from their own threads.
/// </summary>
internal sealed class MemberTable
{
    public static readonly MemberTable Empty = new([], cluster: null);

    private readonly Dictionary<PeerId, Neighbour> _neighbours;

    private MemberTable(Dictionary<PeerId, Neighbour> neighbours, IReadOnlyList<string>? cluster)
    {
        _neighbours = neighbours;
        Cluster = cluster;
    }

    /// <summary>The addresses of the other members, reachable or not. Null until this node is a member itself.</summary>
    public IReadOnlyList<string>? Cluster { get; }

    public IReadOnlyCollection<Neighbour> Neighbours => _neighbours.Values;

    public Neighbour? Find(PeerId id) => _neighbours.GetValueOrDefault(id);

    /// <inheritdoc cref="IDirectLink.TrySend"/>
    public bool TrySend(PeerId to, Frame frame) => Find(to)?.Link.TrySend(frame) == true;

    public MemberTable WithCluster(IReadOnlyList<string>? cluster) => new(_neighbours, cluster);

    public MemberTable With(Neighbour neighbour) => new(new(_neighbours) { [neighbour.Contact.Id] = neighbour }, Cluster);

    public MemberTable Without(PeerId id) => new(_neighbours.Where(each => each.Key != id).ToDictionary(), Cluster);
}

/// <summary>A peer with a link to this node.</summary>
/// <param name="Contact">The peer.</param>
/// <param name="ClusterAddress">Its address in the cluster if the link proves that it is a member, otherwise null.</param>
/// <param name="Abilities">The frames that it accepts.</param>
/// <param name="Link">The link. Two values are equal if they stand for the same link.</param>
internal sealed record Neighbour(Contact Contact, string? ClusterAddress, LinkAbilities Abilities, IDirectLink Link)
{
    /// <summary>The topics and patterns that it knows to be declared as durable, from its hello.</summary>
    public IReadOnlyList<string> DurableTopics { get; init; } = [];
}

/// <summary>A link that the log and the topics write to from their own threads, which saves the peer's mailbox.</summary>
internal interface IDirectLink
{
    /// <summary>Returns false if the frame has to go through the peer.</summary>
    bool TrySend(Frame frame);
}
