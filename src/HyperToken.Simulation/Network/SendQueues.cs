using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Simulation.Network;

/// <summary>Counts the bytes that each link has sent and queued on a peer's <see cref="AccessLine"/>, as live links do.</summary>
internal sealed class SendQueues
{
    private readonly PriorityQueue<(PeerId To, int Bytes), long> _byDeparture = new();
    private readonly Dictionary<PeerId, SendQueue> _queues = [];

    public void Add(PeerId to, int bytes, Instant departure)
    {
        _byDeparture.Enqueue((to, bytes), departure.Micros);
        Change(to, sent: 0, queued: bytes);
    }

    public SendQueuesSampled Sample(Instant now)
    {
        while (_byDeparture.TryPeek(out var frame, out var departure) && departure <= now.Micros)
        {
            _byDeparture.Dequeue();
            Change(frame.To, sent: frame.Bytes, queued: -frame.Bytes);
        }

        return new SendQueuesSampled([.. _queues.Values], now);
    }

    private void Change(PeerId to, int sent, int queued)
    {
        var before = _queues.GetValueOrDefault(to);
        _queues[to] = new SendQueue(to, before.SentBytes + sent, before.QueuedBytes + queued);
    }
}
