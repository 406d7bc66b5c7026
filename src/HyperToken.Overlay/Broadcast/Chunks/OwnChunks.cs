using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// Queues the chunks of this peer's large messages, and limits how many are in flight. The limit adapts to how fast other peers acknowledge
/// chunks.
/// </summary>
internal sealed class OwnChunks(Congestion congestion)
{
    /// <summary>The number of chunks to send at first. A message of 1 MB goes out at once.</summary>
    private const int InitialWindow = 64;

    /// <summary>The maximum number of chunks in flight. All may queue on the same link, which holds 2 MiB by default.</summary>
    private const int MaxWindow = 120;

    /// <summary>
    /// The maximum for the whole network and all channels together, while several of them send. Each may have one chunk beyond it, whose
    /// acknowledgement makes it look again.
    /// </summary>
    private const int MaxSharedWindow = 88;

    /// <summary>Above this many queued bytes, the application's next message has to wait.</summary>
    private const long MaxWaitingBytes = 16 << 20;

    // Allocated on first use: most peers publish no large message.
    private SendState? _sending;
    private SharedCount _inFlight;

    /// <summary>The payload bytes that have not been sent yet.</summary>
    public long WaitingBytes { get; private set; }

    /// <summary>
    /// The number of messages with chunks that have not been handed over yet, that is, acknowledged by a peer that forwards them.
    /// </summary>
    public int PendingMessageCount => _sending?.Messages.Count ?? 0;

    /// <summary>Whether the window has room for another chunk.</summary>
    public bool HasFreeSlot =>
        _inFlight.Own < _sending?.Window.Size
        && (_inFlight.Own == 0 || _inFlight.Own == _inFlight.Total || _inFlight.Total < MaxSharedWindow);

    /// <summary>Whether the queue is so long that the next message should wait.</summary>
    public bool IsFull => WaitingBytes > MaxWaitingBytes;

    private UnconfirmedMessages Unconfirmed => congestion.Unconfirmed;

    /// <inheritdoc cref="SharedCount.ShareWith"/>
    public void ShareWindow(StrongBox<long>? sum) => _inFlight.ShareWith(sum);

    /// <summary>Whether a message has chunks that have not been handed over yet.</summary>
    public bool Contains(in MessageId id) => _sending?.Messages.ContainsKey(id) == true;

    /// <summary>Adds a message. Its chunks follow those of earlier messages.</summary>
    public void Add(OwnLargeMessage message)
    {
        _sending ??= new SendState();
        _sending.Messages.Add(message.Id, message);
        _sending.Waiting.Enqueue(message);
        WaitingBytes += message.Length;
        Unconfirmed.Add(count: 1, message.ChunkBytes);
    }

    /// <summary>Whether the message being sent has fallen behind the pace at which it would take this long.</summary>
    public bool IsBehind(TimeSpan longest, Instant now) =>
        _sending?.Waiting.TryPeek(out var message) == true && now - (message.BegunAt ?? now) >= message.SentShare * longest;

    /// <summary>Takes the next chunk to send. Returns false if too many are in flight or none is left.</summary>
    public bool TryNext([NotNullWhen(true)] out EnvelopeBody? chunk, [NotNullWhen(true)] out OwnLargeMessage? message)
    {
        chunk = null;
        message = null;
        if (!HasFreeSlot || !_sending!.Waiting.TryPeek(out message))
            return false;

        chunk = message.NextChunk();
        _inFlight.Add(SlotsOf(chunk));
        if (!chunk.Chunk!.IsParity)
            WaitingBytes -= chunk.Payload.Length;

        if (message.IsSent)
            _sending.Waiting.Dequeue();

        return true;
    }

    /// <summary>Takes a chunk out of the window that has reached nobody, and is sent again later.</summary>
    public void FreeSlots(HeldMessage chunk) => _inFlight.Add(-SlotsOf(chunk.Envelope.OpenAll()[0]));

    /// <summary>Puts a chunk back into the window after <see cref="FreeSlots"/>.</summary>
    public void TakeSlots(HeldMessage chunk) => _inFlight.Add(SlotsOf(chunk.Envelope.OpenAll()[0]));

    /// <summary>Records that another peer has accepted a chunk for forwarding, or that it was given up.</summary>
    public void OnHandedOver(HeldMessage held, bool isGivenUp, Instant now)
    {
        if (_sending is null
            || !held.IsChunk
            || !held.Envelope.TryOpen(out var chunk)
            || !_sending.Messages.TryGetValue(chunk.WholeId, out var message))
            return;

        for (var slot = 0; slot < SlotsOf(chunk); slot++)
        {
            _sending.Window.OnAcknowledged(held.ReceivedAt, now, (int)_inFlight.Own);
            _inFlight.Add(-1);
        }

        message.OnHandedOver(chunk);
        message.LacksChunk |= isGivenUp;
        Unconfirmed.Settle(count: 0, chunk.Payload.Length, isConfirmed: !isGivenUp);
        if (message.IsHandedOver)
        {
            _sending.Messages.Remove(message.Id);
            Unconfirmed.Settle(count: 1, bytes: 0, isConfirmed: !message.LacksChunk);
        }

        if (!_sending.Progressed.Contains(message))
            _sending.Progressed.Add(message);
    }

    /// <summary>Notifies the application of each large message that has made progress since the last call.</summary>
    public void ReportProgress(IPeerOutput output)
    {
        if (_sending is null)
            return;

        foreach (var message in _sending.Progressed)
            output.Signal(new BroadcastProgressed(message.Id, message.HandedOverBytes, message.Length));

        _sending.Progressed.Clear();
    }

    /// <summary>The window counts ordinary chunks, so a wide one takes several slots.</summary>
    private static int SlotsOf(EnvelopeBody chunk) => (chunk.Payload.Length + Chunk.MaxBytes - 1) / Chunk.MaxBytes;

    private sealed class SendState
    {
        public Queue<OwnLargeMessage> Waiting { get; } = new();

        public Dictionary<MessageId, OwnLargeMessage> Messages { get; } = [];

        public List<OwnLargeMessage> Progressed { get; } = [];

        /// <summary>
        /// Limits the chunks in flight. Late acknowledgements mean that chunks congest this peer's connection, which also delays its small
        /// messages.
        /// </summary>
        public PublishWindow Window { get; } = new(InitialWindow, MaxWindow) { DelayTolerance = TimeSpan.FromMilliseconds(250) };
    }
}

/// <summary>A large message that this peer is sending.</summary>
internal sealed class OwnLargeMessage
{
    private readonly EnvelopeBody[] _chunks;
    private int _sent;
    private int _handedOver;

    /// <param name="id">The id of the whole message.</param>
    /// <param name="chunks">All chunks, including parity chunks, in the order in which they are sent.</param>
    /// <param name="plan">The plan by which they spread.</param>
    /// <param name="reachLimit">The time after which the number of reached peers is reported, or null if it is not wanted.</param>
    public OwnLargeMessage(MessageId id, EnvelopeBody[] chunks, BroadcastPlan plan, TimeSpan? reachLimit)
    {
        _chunks = chunks;
        Id = id;
        Plan = plan;
        ReachLimit = reachLimit;
    }

    public MessageId Id { get; }

    public int ChunkCount => _chunks.Length;

    public int Length => _chunks[0].Chunk!.MessageLength;

    /// <summary>The length of all chunks, including parity chunks.</summary>
    public long ChunkBytes => _chunks.Sum(chunk => (long)chunk.Payload.Length);

    /// <summary>Whether a chunk was given up.</summary>
    public bool LacksChunk { get; set; }

    public BroadcastPlan Plan { get; }

    public required ChunkLayout Layout { get; init; }

    public TimeSpan? ReachLimit { get; }

    /// <summary>Chooses the first hop of each chunk. Null until a chunk needs one.</summary>
    public FirstHopSelector? FirstHops { get; set; }

    /// <summary>The time at which the first chunk was sent.</summary>
    public Instant? BegunAt { get; set; }

    public double SentShare => (double)_sent / _chunks.Length;

    public bool IsSent => _sent == _chunks.Length;

    /// <summary>The number of payload bytes handed over to other peers.</summary>
    public int HandedOverBytes { get; private set; }

    public bool IsHandedOver => _handedOver == _chunks.Length;

    public EnvelopeBody NextChunk() => _chunks[_sent++];

    public void OnHandedOver(EnvelopeBody chunk)
    {
        _handedOver++;
        if (!chunk.Chunk!.IsParity)
            HandedOverBytes += chunk.Payload.Length;
    }
}
