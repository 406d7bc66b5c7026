using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Peer;

/// <summary>Requests <see cref="SendQueuesSampled"/> from the owner of the links. A host without send queues need not respond.</summary>
internal sealed record SendQueuesWanted(bool ForBroadcasts) : PeerSignal;

/// <summary>A snapshot of the send queues of all network links, one for each contact.</summary>
internal sealed record SendQueuesSampled(IReadOnlyList<SendQueue> Queues, Instant At) : PeerSignal
{
    /// <summary>Whether congestion control has asked, and not the supernode role.</summary>
    public bool ForBroadcasts { get; init; }
}
