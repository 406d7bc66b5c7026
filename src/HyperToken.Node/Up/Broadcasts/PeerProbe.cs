using HyperToken.Overlay.Broadcast;
using HyperToken.Runtime;

namespace HyperToken.Node.Up.Broadcasts;

/// <summary>Notifies the <see cref="BroadcastTracker"/> of the payloads that one peer sends and receives.</summary>
internal sealed class PeerProbe(BroadcastTracker tracker, int index) : IPeerObserver
{
    public void Delivered(EnvelopeBody body, int hops)
    {
        // A message for one peer is not a broadcast.
        if (body.Target is null)
            tracker.OnDelivered(body.Id, index);
    }

    public void PayloadSent(MessageId id) => tracker.FindOrAdd(id).OnSent();

    public void PayloadReceived(MessageId id, bool duplicate) => tracker.Find(id)?.OnReceived();

    public void PayloadLost(MessageId id) => tracker.Find(id)?.OnLost();
}
