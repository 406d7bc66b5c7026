using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>The surroundings that all parts of one <see cref="TopicRouter"/> share.</summary>
/// <param name="Contact">The peer.</param>
/// <param name="Self">This node, as the others know it.</param>
/// <param name="Peer">The settings of the peer.</param>
/// <param name="Log">The settings of its log.</param>
/// <param name="Output">The host.</param>
internal sealed record TopicContext(Contact Contact, TopicNode Self, PeerSettings Peer, LogSettings Log, ITopicOutput Output)
{
    /// <summary>The time, which the host sets before each call.</summary>
    public Instant Now { get; set; }

    public TopicCounters Counters { get; } = new();

    /// <summary>Selective topics are kept and repaired within the same limits as broadcasts.</summary>
    public RepairSettings Repair => Peer.Broadcast.Repair;

    public void Drop(int count, string subject, string message)
    {
        Counters.Dropped += count;
        Output.Warn(subject, message);
    }
}

/// <summary>The services that a <see cref="TopicRouter"/> needs of its host. No call may enter the router again.</summary>
internal interface ITopicOutput
{
    /// <summary>Sends a packet over a link, or through other peers if there is none. It may get lost.</summary>
    void Send(PeerId to, SessionPacket packet);

    /// <summary>Opens a link, unless there is one.</summary>
    void Connect(Contact to);

    /// <summary>Broadcasts a message that this node has published a moment ago.</summary>
    void Broadcast(ReadOnlyMemory<byte> payload);

    /// <summary>Hands a message to the subscribers of its topic.</summary>
    void Deliver(TopicMessage message);

    /// <summary>Hands a message to one or all of the actors under a registration of this node.</summary>
    void Deliver(TopicMessage message, Registration to, bool isForAll);

    /// <summary>Hands a message to a member of a group, and calls <see cref="GroupMembers.Confirm"/> when that has confirmed it.</summary>
    void Deliver(TopicMessage message, OpenTask task, bool mayBeRepeated);

    /// <summary>Begins the named subscription of a group, which reports to its dispatcher.</summary>
    void StartSubscription(GroupDispatcher group, Instant since);

    /// <summary>Ends it in order.</summary>
    void StopSubscription(GroupDispatcher group);

    /// <summary>Has the log notice that a delivery was confirmed or returned.</summary>
    void WakeLog();

    /// <summary>Warns the operator. A host may leave out warnings that repeat a subject.</summary>
    void Warn(string subject, string message);
}

internal sealed record TopicCounters
{
    /// <summary>Messages given to sessions, once for each receiving node.</summary>
    public long Sent { get; set; }

    /// <summary>Messages of selective topics that were broadcast too.</summary>
    public long Broadcast { get; set; }

    /// <summary>Messages, registrations and nodes that were malformed, or for which there was no room or no receiver any more.</summary>
    public long Dropped { get; set; }

    /// <summary>Messages that a group's dispatcher has handed out with the mark that they may be repetitions.</summary>
    public long Repeated { get; set; }
}
