using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Topics;

/// <summary>The settings and services that all parts of one <see cref="TopicComponent"/> share.</summary>
/// <param name="Contact">This peer's contact.</param>
/// <param name="Self">This node, as other nodes know it.</param>
/// <param name="PeerSettings">The settings of the peer.</param>
/// <param name="LogSettings">The settings of its log.</param>
/// <param name="Output">The host.</param>
internal sealed record TopicContext(Contact Contact, TopicNode Self, PeerSettings PeerSettings, LogSettings LogSettings, INodeOutput Output)
    : ComponentContext(Output)
{
    /// <summary>The maximum number of links that the peer keeps.</summary>
    public int MaxLinks { get; init; } = int.MaxValue;

    public TopicCounters Counters { get; } = new();

    /// <summary>Whether the peer is about to stop, so that sessions must not hold items back for batching.</summary>
    public bool IsStopping { get; set; }

    /// <summary>The retention limits of broadcasts. They also apply to selective topics, which go only to nodes with subscribers.</summary>
    public RepairSettings RepairSettings => PeerSettings.Broadcast.Repair;

    public void ReportDropped(int count, string subject, string message)
    {
        Counters.Dropped += count;
        Warn(subject, message);
    }
}

internal sealed record TopicCounters
{
    /// <summary>Messages given to sessions, once for each receiving node.</summary>
    public long Sent { get; set; }

    /// <summary>Messages of selective topics that were broadcast too.</summary>
    public long Broadcast { get; set; }

    /// <summary>
    /// Messages, registrations and nodes that were malformed, or for which there was no capacity or no receiver any more.
    /// </summary>
    public long Dropped { get; set; }

    /// <summary>Messages that a group's dispatcher has handed out marked as possible duplicates.</summary>
    public long Repeated { get; set; }
}
