using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Peer;

/// <summary>Asks the owner of the links for <see cref="SendQueuesSampled"/>. One that has no queues need not answer.</summary>
internal sealed record SendQueuesWanted : PeerSignal
{
    public static SendQueuesWanted Instance { get; } = new();
}

/// <summary>The queues of all links that cross a network, one for each contact, as they were at one moment.</summary>
internal sealed record SendQueuesSampled(IReadOnlyList<SendQueue> Queues, Instant At) : PeerSignal;
