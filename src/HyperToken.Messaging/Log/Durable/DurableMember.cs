using System.Buffers;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>Another process of the cluster, as the durable topics know it.</summary>
internal sealed class DurableMember(LogPeer peer, ulong ownEpoch)
{
    private readonly Dictionary<DurableTopic, RemoteCopy> _copies = [];
    private ulong _epoch;

    public LogPeer Peer => peer;

    /// <summary>Identifies this object to the member.</summary>
    public ulong OwnEpoch => ownEpoch;

    /// <summary>Null until the member has greeted this node.</summary>
    public MemberProfile? Profile { get; set; }

    /// <summary>The latest profile of this node that the member has acknowledged.</summary>
    public MemberProfile? SentProfile { get; set; }

    /// <summary>The time of the last greeting, or <see cref="Instant.Never"/> while it awaits its response.</summary>
    public Instant GreetedAt { get; set; }

    /// <summary>Whether the cluster lists it. A process that was expelled may still be linked.</summary>
    public bool IsListed { get; set; }

    public bool IsResponsive => peer is { IsLinked: true, IsSilent: false } && Profile is not null && SentProfile is not null;

    /// <summary>Whether it can take over from a node that drains.</summary>
    public bool IsStaying => IsResponsive && Profile is { IsStopping: false, IsDraining: false };

    public string Name => Profile?.Name ?? peer.ClusterAddress ?? "";

    public int BytesInFlight { get; set; }

    /// <summary>The latest version of each cursor that the member got from this node's <see cref="CursorSpreader"/>.</summary>
    public Dictionary<CursorName, CursorEdition> SentCursors { get; } = [];

    public RemoteCopy CopyOf(DurableTopic topic) => _copies.GetValueOrDefault(topic) ?? (_copies[topic] = new RemoteCopy());

    /// <summary>Returns the messages that the member holds, as far as it has said.</summary>
    public RangeSet HeldOf(DurableStream stream) => CopyOf(stream.Topic).Held.GetValueOrDefault(stream) ?? new RangeSet();

    public DeclaredTopic? DeclarationOf(DurableTopic topic) => Profile?.Topics.FirstOrDefault(each => each.Name == topic.Name);

    /// <summary>Starts afresh if the member has restarted, or has forgotten this node.</summary>
    public void OnEpoch(ulong epoch)
    {
        if (_epoch != 0 && _epoch != epoch)
        {
            Profile = null;
            SentProfile = null;
            _copies.Clear();
            SentCursors.Clear();
        }

        _epoch = epoch;
    }
}

/// <summary>What this node and one member have told each other about one durable topic.</summary>
internal sealed class RemoteCopy
{
    public TopicRole Role { get; set; } = new();

    public bool IsFull => Role.FullBecause.Length > 0;

    public Dictionary<DurableStream, RangeSet> Held { get; } = [];

    /// <summary>The member's latest receipts as a replica. They count only until this node's view of the replicas changes.</summary>
    public Dictionary<DurableStream, RangeSet> Settled { get; } = [];

    /// <summary>Whether the member has listed all its streams since this node began to read.</summary>
    public bool HasListedAll { get; set; }

    /// <summary>Whether the member has listed all its streams since this node became a replica.</summary>
    public bool HasListedToReplica { get; set; }

    /// <summary>What the inventories so far have told the member.</summary>
    public (TopicRole? Role, ulong Version, bool IsComplete) Sent { get; set; } = (new TopicRole(), 0, false);

    /// <summary>The <see cref="RetiredStreams.Version"/> that the member has acknowledged.</summary>
    public ulong RetiredVersion { get; set; }

    public bool AwaitsReceipt { get; set; }

    /// <summary>How far the member has this node's own stream.</summary>
    public AppendProgress Appends { get; set; } = new();

    /// <summary>The parts so far of an entry from the member that is longer than a page.</summary>
    public ArrayBufferWriter<byte>? PartialEntry { get; set; }
}
