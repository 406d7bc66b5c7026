using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Topics;

/// <summary>The settings and services that all parts of one <see cref="TopicComponent"/> share.</summary>
internal sealed class TopicContext(NodeSetup setup, TopicNode self, ITopicOutput output, IComponentHost host) : ComponentContext(host)
{
    public ITopicOutput Output => output;

    public Contact Contact => setup.Self;

    /// <summary>This node, as other nodes know it.</summary>
    public TopicNode Self => self;

    public PeerSettings PeerSettings => setup.Peer;

    public LogSettings LogSettings => setup.Log;

    /// <inheritdoc cref="NodeSetup.MaxLinks"/>
    public int MaxLinks => setup.MaxLinks;

    /// <inheritdoc cref="NodeSetup.Disk"/>
    public DiskWatch? Disk => setup.Disk;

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
