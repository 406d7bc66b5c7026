using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Peer;

/// <summary>Sends this peer's broadcasts in the order of their sequence numbers, whether or not they use the send buffer.</summary>
internal sealed class BroadcastOutbox(
    PeerSettings settings, BroadcastRouter router, RepairExchange repair, ActiveStrategy strategy, PeerNeighbours neighbours)
{
    /// <summary>
    /// How long a peer without neighbours, such as a single relay, lets a pack fill. It signs its messages only to retain them for repair,
    /// so they can wait.
    /// </summary>
    private static readonly TimeSpan IsolatedLinger = TimeSpan.FromMilliseconds(250);

    /// <summary>The number of contacts that the last pack or single broadcast was sent to.</summary>
    public int LastRecipientCount { get; private set; }

    /// <summary>Whether this peer signs its messages although it has no neighbour to send them to.</summary>
    public bool IsIsolated =>
        LastRecipientCount == 0 && router.Publisher.Signer is not null && neighbours is { Linked.Count: 0, Table.Count: 0 };

    /// <summary>The time from which the host should send the next pack. The send buffer must not be empty.</summary>
    public Instant PackDueAt => router.Publisher.PackDueAt(IsIsolated && !settings.HasLogFile ? IsolatedLinger : settings.Broadcast.Linger);

    /// <summary>Sends the next pack. The send buffer must not be empty.</summary>
    public void SendPack(Turn turn) => OnPublished(router.Publisher.SendPack(strategy.Plan, turn), turn);

    /// <summary>Publishes all messages in the send buffer, regardless of flow control.</summary>
    public void SendAllPacks(Turn turn)
    {
        while (router.Publisher.UnsentCount > 0)
            SendPack(turn);
    }

    /// <summary>Sends a message at once, by the plan of the current strategy.</summary>
    public (MessageId Id, int SentTo) Publish(EnvelopeBody body, Turn turn) => Publish(body, strategy.Plan, reachLimit: null, turn);

    /// <summary>Sends a message at once. With a <paramref name="reachLimit"/>, the number of peers reached is reported by then.</summary>
    public (MessageId Id, int SentTo) Publish(EnvelopeBody body, BroadcastPlan plan, TimeSpan? reachLimit, Turn turn)
    {
        // Earlier messages go first, or receivers would have to hold this one back.
        SendAllPacks(turn);
        OnPublished(router.Publisher.Publish(body, plan, reachLimit, turn), turn);
        return (body.Id, LastRecipientCount);
    }

    private void OnPublished(int recipientCount, Turn turn)
    {
        LastRecipientCount = recipientCount;
        repair.OnNewMessage(turn);
        router.Archive();
    }
}
