using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>The peers that a peer can send to: the contacts in its routing table, and those it has links to.</summary>
internal sealed class PeerNeighbours
{
    private ILinkedContacts _linked = new ContactSet();

    /// <summary>Creates an instance without links.</summary>
    public PeerNeighbours(NeighbourSnapshot table) => Table = table;

    /// <summary>The latest snapshot of the routing table.</summary>
    public NeighbourSnapshot Table { get; internal set; }

    /// <summary>The peer's latest role, with its supernodes or leaves. Null in a network without supernodes.</summary>
    public RoleSnapshot? Role { get; internal set; }

    /// <summary>The peers that the application has banned.</summary>
    internal BanList Bans { get; set; } = BanList.Empty;

    /// <summary>Tells the members of the peer's Akka cluster from other contacts. Null outside a cluster.</summary>
    internal Func<Contact, bool>? IsClusterMember { get; set; }

    /// <summary>Returns the bytes that wait in the queue of the link to a peer. Null if the host's links have no queues.</summary>
    internal Func<PeerId, long>? QueuedBytesTo { get; set; }

    /// <summary>The peer's own geographic region.</summary>
    internal RegionId Region { get; init; }

    /// <summary>The links that broadcast trees need. Null if links open without delay.</summary>
    internal Broadcast.Tree.TreeLinks? TreeLinks { get; set; }

    /// <summary>Whether the first frame to a contact has to wait for a handshake.</summary>
    internal bool AreLinksCostly
    {
        get => field || TreeLinks is not null;
        init;
    }

    /// <summary>The links that channels use. Null until the peer has met a channel.</summary>
    internal Channels.ChannelLinks? ChannelLinks { get; set; }

    /// <summary>Whether the network loses enough frames for <see cref="Broadcast.ExtraCopies"/> to pay off.</summary>
    internal bool IsLossy { get; set; }

    /// <summary>Whether the peer is a leaf, which relies on supernodes.</summary>
    internal bool IsLeaf => Role is { IsLeaf: true };

    /// <summary>The contacts with an open link.</summary>
    public IReadOnlyCollection<Contact> Linked => _linked;

    /// <summary>Whether there is an open link to this peer.</summary>
    public bool HasLink(in PeerId id) => _linked.Find(id) is not null;

    /// <summary>Returns the contact with this id if it is linked or in the table, otherwise null.</summary>
    public Contact? Find(in PeerId id) => _linked.Find(id) ?? Table.Find(id);

    /// <inheritdoc cref="ILinkedContacts.Find"/>
    internal Contact? FindLinked(in PeerId id) => _linked.Find(id);

    /// <summary>Whether a contact is banned, and so may have no link. A cluster's members keep theirs, for topics and rooms.</summary>
    internal bool ShutsOut(Contact contact, Instant now) => Bans.Contains(contact.Id, now) && IsClusterMember?.Invoke(contact) != true;

    /// <inheritdoc cref="ILinkedContacts.AbilitiesOf"/>
    internal LinkAbilities AbilitiesOf(in PeerId id) => _linked.AbilitiesOf(id);

    /// <inheritdoc cref="ILinkedContacts.HasRoomFor"/>
    internal bool HasRoomFor(in PeerId id, int bytes) => _linked.HasRoomFor(id, bytes);

    /// <inheritdoc cref="ILinkedContacts.EndsOf"/>
    internal LinkEnds? EndsOf(in PeerId id) => _linked.EndsOf(id);

    /// <summary>
    /// Reads the host's set of links from now on, instead of building one from <see cref="LinkOpened"/> and <see cref="LinkClosed"/>.
    /// </summary>
    internal void ReadLinksFrom(ILinkedContacts links) => _linked = links;

    // After ReadLinksFrom, the host updates its own set, and these two methods do nothing.
    internal void OnLinkOpened(Contact contact) => (_linked as ContactSet)?.Set(contact);

    internal void OnLinkClosed(in PeerId id) => (_linked as ContactSet)?.Remove(id);
}

/// <summary>
/// Working memory that a peer needs only while it processes an input. Peers that run one after another in the same thread can
/// share it, as simulations of a million peers do.
/// </summary>
internal sealed class PeerScratch
{
    /// <summary>The contacts that a broadcast is forwarded to.</summary>
    internal List<Contact> Recipients { get; } = [];

    /// <summary>The subtrees of the broadcast that is being forwarded.</summary>
    internal Broadcast.Tree.SubtreeSplit Subtrees { get; } = new();

    internal Broadcast.Repair.DigestBuilder DigestBuilder { get; } = new();

    /// <summary>Compares a received digest with this peer's messages.</summary>
    internal Broadcast.Repair.DigestComparer DigestComparer { get; } = new();

    internal Broadcast.Repair.DigestSummarizer DigestSummarizer { get; } = new();

    /// <summary>The signals that have not been dispatched yet.</summary>
    internal Queue<PeerSignal> Signals { get; } = [];
}
