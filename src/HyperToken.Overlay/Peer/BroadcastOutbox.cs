using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The way out for a peer's own broadcasts: it numbers them, buffers them, and sends them in that order. A host asks for
/// <see cref="CapacityWithin"/>, calls <see cref="Add"/>, and from <see cref="PeerComponent.PackDueAt"/> on calls
/// <see cref="SendPack"/> when its links have capacity.
/// </summary>
internal sealed class BroadcastOutbox(
    PeerSettings settings, MessageFactory messages, BroadcastRouter router, RepairExchange repair, ActiveStrategy? strategy,
    PeerNeighbours neighbours)
{
    /// <summary>
    /// How long a peer without neighbours, such as a single relay, lets a pack fill. It signs its messages only to retain them for repair,
    /// so they can wait.
    /// </summary>
    private static readonly TimeSpan IsolatedLinger = TimeSpan.FromMilliseconds(250);

    /// <summary>A host may use it on any thread to number the messages that it passes to <see cref="AddNumbered"/>.</summary>
    public MessageFactory Messages => messages;

    /// <summary>The number of contacts that the last pack or single broadcast was sent to.</summary>
    public int LastRecipientCount { get; private set; }

    /// <inheritdoc cref="BroadcastPublisher.UnsentCount"/>
    public int UnsentCount => router.Publisher.UnsentCount;

    /// <inheritdoc cref="BroadcastRouter.OwnUnacknowledged"/>
    public int OwnUnacknowledged => router.OwnUnacknowledged + (router.Publisher.Signer?.Waiting ?? 0);

    /// <summary>Whether all broadcasts of this peer, and those that it has accepted from its leaves, are acknowledged.</summary>
    public bool IsAllAcknowledged => OwnUnacknowledged == 0 && router is { PendingFromLeaves: 0, Offline.IsEmpty: true };

    /// <summary>The peer's own messages that no other peer has acknowledged.</summary>
    public UnconfirmedMessages Unconfirmed => router.Congestion.Unconfirmed;

    /// <summary>Whether a further broadcast would reach nobody, and could not be kept.</summary>
    public bool IsOfflineBacklogFull => router.Offline.IsFull && neighbours.Role is not { PrimaryLeaves.Count: > 0 };

    /// <inheritdoc cref="Congestion.LightAllowance"/>
    public long LightAllowance => router.Congestion.LightAllowance;

    /// <inheritdoc cref="Congestion.OwnPeak"/>
    public TimeSpan LineDelay => router.Congestion.OwnPeak;

    /// <summary>Whether this peer signs its messages although it has no neighbour to send them to.</summary>
    public bool IsIsolated =>
        LastRecipientCount == 0 && router.Publisher.Signer is not null && neighbours is { Linked.Count: 0, Table.Count: 0 };

    /// <summary>The time from which the host should send the next pack, if its links have capacity.</summary>
    public Instant PackDueAt => UnsentCount == 0
        ? Instant.Never
        : router.Publisher.PackDueAt(IsIsolated && !settings.StoresBroadcasts ? IsolatedLinger : settings.Broadcast.Linger);

    private BroadcastPlan Plan => strategy?.Plan ?? BroadcastPlan.Tree;

    /// <inheritdoc cref="BroadcastPublisher.CapacityWithin"/>
    public PublishCapacity CapacityWithin(PublishSettings limits) => router.Publisher.CapacityWithin(limits);

    /// <inheritdoc cref="BroadcastPublisher.MeasureUnsent"/>
    public SendProgress MeasureUnsent() => router.Publisher.MeasureUnsent();

    /// <inheritdoc cref="BroadcastRouter.IsSending"/>
    public bool IsSending(in MessageId id) => router.IsSending(id);

    /// <summary>
    /// Numbers a message and adds it to the send buffer. One that is too long for the buffer is sent at once. The payload must not change
    /// afterwards.
    /// </summary>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public EnvelopeBody Add(string type, ReadOnlyMemory<byte> payload, string? clientId, Turn turn)
    {
        var message = messages.Compose(type, payload, target: null, turn.Now, clientId);
        if (messages.MayBuffer(type, payload))
            AddNumbered(message);
        else
            SendAlone(message, Plan, reachLimit: null, turn);

        return message;
    }

    /// <summary>Buffers a message that the host has already numbered, possibly before this component restarted.</summary>
    public void AddNumbered(EnvelopeBody message) => router.Publisher.Buffer(message);

    /// <summary>Sends the next pack. The send buffer must not be empty.</summary>
    public void SendPack(Turn turn) => OnPublished(router.Publisher.SendPack(Plan, turn), turn);

    /// <summary>Sends all messages in the send buffer, regardless of flow control.</summary>
    public void SendAllPacks(Turn turn)
    {
        while (UnsentCount > 0)
            SendPack(turn);
    }

    /// <summary>Numbers a message and sends it at once, outside any pack.</summary>
    /// <param name="type">The application's name for this type of message, at most 256 characters.</param>
    /// <param name="payload">The content.</param>
    /// <param name="turn">The current turn.</param>
    /// <param name="reachLimit">
    /// If set, the message takes the tree plan, and a <see cref="ReachKnown"/> signal counts the peers that it has reached by then.
    /// </param>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public MessageId SendAlone(string type, ReadOnlyMemory<byte> payload, Turn turn, TimeSpan? reachLimit = null)
    {
        var message = messages.Compose(type, payload, target: null, turn.Now);
        SendAlone(message, reachLimit is null ? Plan : BroadcastPlan.Tree, reachLimit, turn);
        return message.Id;
    }

    /// <summary>Sends messages at once in as few packs as possible. A <see cref="ReachKnown"/> signal follows for each pack.</summary>
    /// <param name="type">The application's name for this type of message.</param>
    /// <param name="payloads">The contents.</param>
    /// <param name="reachLimit">The time limit of each count.</param>
    /// <param name="isImpatient">Whether a count ends soon after its first answer, instead of waiting for peers that hang.</param>
    /// <param name="turn">The current turn.</param>
    /// <returns>The ids of the packs.</returns>
    /// <exception cref="ArgumentException">One of several messages is not fit for the send buffer. None is sent then.</exception>
    public List<MessageId> SendCounted(
        string type, IReadOnlyList<ReadOnlyMemory<byte>> payloads, TimeSpan reachLimit, bool isImpatient, Turn turn)
    {
        if (payloads is [var only] && !messages.MayBuffer(type, only))
            return [SendAlone(type, only, turn, reachLimit)];
        if (!payloads.All(payload => messages.MayBuffer(type, payload)))
            throw new ArgumentException("A message is too long for a batch.", nameof(payloads));

        SendAllPacks(turn);
        foreach (var payload in payloads)
            AddNumbered(messages.Compose(type, payload, target: null, turn.Now));

        List<MessageId> packs = [];
        while (UnsentCount > 0)
        {
            OnPublished(router.Publisher.SendCountedPack(reachLimit, isImpatient, turn, out var id), turn);
            packs.Add(id);
        }

        return packs;
    }

    private void SendAlone(EnvelopeBody message, BroadcastPlan plan, TimeSpan? reachLimit, Turn turn)
    {
        // Earlier messages go first, or receivers would have to hold this one back.
        SendAllPacks(turn);
        OnPublished(router.Publisher.Publish(message, plan, reachLimit, turn), turn);
    }

    private void OnPublished(int recipientCount, Turn turn)
    {
        LastRecipientCount = recipientCount;
        repair.OnNewMessage(turn);
        router.Archive();
    }
}
