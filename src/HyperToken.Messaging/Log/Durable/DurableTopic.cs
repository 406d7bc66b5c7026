using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Log;

/// <summary>A durable topic, as one node knows it. The topics of one declared pattern count as one.</summary>
internal sealed class DurableTopic(DurableDeclaration declaration)
{
    /// <summary>Room for the largest messages of several publishers. A drain that needs more fails, and names the full node.</summary>
    private const long HandOverReserve = 64 << 20;

    private ulong _version;

    public DurableDeclaration Declaration { get; set; } = declaration;

    public string Name => Declaration.Name;

    /// <summary>False if this node only knows the topic from other members, or from its file.</summary>
    public bool IsDeclared { get; init; }

    /// <summary>Whether all members have declared the topic at some time. Until then it is broadcast.</summary>
    public bool IsActive { get; set; }

    /// <summary>Whether a member has greeted this node with the declaration, and so has said whether the topic is active.</summary>
    public bool IsKnownFromMember { get; set; }

    public HashSet<DurableStream> Streams { get; } = [];

    public RetiredStreams Retired { get; } = new();

    /// <summary>The cursors of its subscriptions, on whatever nodes those run.</summary>
    public CursorCopy[] Cursors { get; set; } = [];

    public bool IsReplica { get; set; }

    /// <summary>Whether this node would be a replica if all members responded, and all files worked.</summary>
    public bool IsRegularReplica { get; set; }

    /// <summary>Whether this node drains, and enough others stay that publishers do not need its copy.</summary>
    public bool HasResigned { get; set; }

    /// <summary>The other replicas. The next member in rank stands in for one that does not respond.</summary>
    public DurableMember[] OtherReplicas { get; set; } = [];

    /// <summary>
    /// Whether new messages stay on this node, and so have to fit its budget. The last node is no replica while it stops, but later
    /// replicas must have room for all that it accepts.
    /// </summary>
    public bool KeepsNewMessages => IsReplica || OtherReplicas is [];

    /// <summary>Whether the topic has had another replica with a file. That file may get ahead of this node's.</summary>
    public bool IsShared { get; set; }

    public bool HasOtherReplicaWithFile => Array.Exists(OtherReplicas, static member => member.Profile?.HasFile == true);

    /// <summary>The time at which the set of replicas last changed.</summary>
    public Instant ReplicasSince { get; set; }

    /// <summary>Whether this node runs a named subscription to the topic, dispatches one of its groups, or purges it.</summary>
    public bool IsRead { get; set; }

    /// <summary>The size of this node's copy.</summary>
    public long Bytes { get; set; }

    public long UncommittedBytes { get; set; }

    /// <summary>Own messages that wait for their copies. If they counted, two replicas could wait for each other for good.</summary>
    public long UnacceptedBytes { get; set; }

    /// <summary>The budget that is in effect on this node.</summary>
    public long KeepBytes { get; set; }

    /// <summary>Whether confirmed messages have to make room.</summary>
    public bool IsNearlyFull => Bytes > KeepBytes - (KeepBytes / 8);

    /// <summary>
    /// Whether this node takes further copies. It exceeds its budget for messages that were numbered before it became full.
    /// </summary>
    public bool TakesCopies => Overflow + UncommittedBytes - UnacceptedBytes < 0;

    /// <summary>
    /// Whether this node takes the unconfirmed messages of a member that leaves. Publishers that send at once can get more accepted than
    /// <see cref="TakesCopies"/> allows on any one replica, and those messages would be lost with their holders.
    /// </summary>
    public bool TakesHandOver => TakesCopies || (!IsBesideFiles && Overflow + UncommittedBytes < HandOverReserve);

    /// <summary>The bytes beyond the limit of <see cref="TakesCopies"/>. They come from this node's own publisher.</summary>
    public long Overflow => Bytes - KeepBytes - (KeepBytes / 2);

    /// <summary>Whether this node is a replica that has yet to fetch unconfirmed messages, and has to keep room for them.</summary>
    public bool LacksBacklog { get; set; }

    /// <inheritdoc cref="DurableTopicReport.FullBecause"/>
    public string FullBecause { get; set; } = "";

    /// <summary>Whether this node has no file, and another member has one.</summary>
    public bool IsBesideFiles { get; set; }

    /// <summary>Whether some subscription reads all its topics. If not, a confirmed message may only have been passed over.</summary>
    public bool IsWhollyRead { get; set; }

    /// <summary>Whether this node leaves confirmed messages to the files.</summary>
    public bool KeepsOnlyBacklog => IsBesideFiles && IsWhollyRead;

    /// <summary>Whether something has happened that should not wait for the log's next tick.</summary>
    public bool NeedsReview { get; set; }

    /// <summary>
    /// Returns the replicas that must have a message before this node may give it up. One that is full does not count while enough others
    /// have room, as when it has no file.
    /// </summary>
    public DurableMember[] Needed(IEnumerable<DurableMember> replicas)
    {
        DurableMember[] all = [.. replicas];
        var withSpace = Array.FindAll(all, member => !member.CopyOf(this).IsFull);
        return withSpace.Length >= Declaration.Copies ? withSpace : all;
    }

    /// <summary>Puts a stream into the next inventories.</summary>
    public void Announce(DurableStream stream) => stream.InventoryVersion = ++_version;
}
