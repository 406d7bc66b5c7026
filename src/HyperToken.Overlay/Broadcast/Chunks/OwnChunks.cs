using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// Holds back the chunks of this peer's large messages, so that only a limited number waits for its connection at once. The
/// limit follows how soon other peers take chunks over.
/// </summary>
internal sealed class OwnChunks
{
    /// <summary>The number of chunks to send at first. A message of 1 MB goes out at once.</summary>
    private const int FirstWindow = 64;

    /// <summary>All chunks under way may have to wait for the same link, and by default a link takes 2 MiB.</summary>
    private const int LargestWindow = 120;

    /// <summary>Above this many bytes, the application waits with its next message.</summary>
    private const long MaxWaitingBytes = 16 << 20;

    // Allocated on first use: most peers publish no large message.
    private Sending? _sending;
    private int _underWay;
    private long _waitingBytes;

    /// <summary>The number of messages of which other peers have not taken over every chunk yet.</summary>
    public int Unfinished => _sending?.Messages.Count ?? 0;

    /// <summary>Whether so much is waiting that the next message should wait too.</summary>
    public bool IsFull => _waitingBytes > MaxWaitingBytes;

    /// <summary>Whether other peers have yet to take over chunks of a message.</summary>
    public bool Contains(in MessageId id) => _sending?.Messages.ContainsKey(id) == true;

    /// <summary>Adds a message. Its chunks follow those of earlier messages.</summary>
    public void Add(OwnLargeMessage message)
    {
        _sending ??= new Sending();
        _sending.Messages.Add(message.Id, message);
        _sending.Waiting.Enqueue(message);
        _waitingBytes += message.Length;
    }

    /// <summary>Takes the next chunk to send. Returns false if too many are under way or none is left.</summary>
    public bool TryNext([NotNullWhen(true)] out EnvelopeBody? chunk, [NotNullWhen(true)] out OwnLargeMessage? message)
    {
        (chunk, message) = (null, null);
        if (_sending is null || _underWay >= _sending.Window.Size || !_sending.Waiting.TryPeek(out message))
            return false;

        _underWay++;
        chunk = message.Next();
        _waitingBytes -= chunk.Chunk!.IsParity ? 0 : chunk.Payload.Length;
        if (message.IsSent)
            _sending.Waiting.Dequeue();

        return true;
    }

    /// <summary>Records that another peer has taken over a chunk, or that nobody can.</summary>
    public void OnHandedOver(HeldMessage held, Instant now)
    {
        if (_sending is null || !held.IsChunk || !held.Envelope.TryOpen(out var chunk) || !_sending.Messages.TryGetValue(chunk.WholeId, out var message))
            return;

        _sending.Window.Acknowledged(held.ReceivedAt, now, _underWay);
        _underWay--;
        message.OnHandedOver(chunk);
        if (message.IsHandedOver)
            _sending.Messages.Remove(message.Id);
        if (!_sending.Progressed.Contains(message))
            _sending.Progressed.Add(message);
    }

    /// <summary>Tells the application how much of its large messages other peers have taken over since the last call.</summary>
    public void Report(IPeerOutput output)
    {
        if (_sending is null)
            return;

        foreach (var message in _sending.Progressed)
            output.Signal(new BroadcastProgressed(message.Id, message.HandedOverBytes, message.Length));

        _sending.Progressed.Clear();
    }

    private sealed class Sending
    {
        public Queue<OwnLargeMessage> Waiting { get; } = new();

        public Dictionary<MessageId, OwnLargeMessage> Messages { get; } = [];

        public List<OwnLargeMessage> Progressed { get; } = [];

        /// <summary>Late chunks mean that the peer's own connection is full, where they also delay its small messages.</summary>
        public PublishWindow Window { get; } = new(FirstWindow, LargestWindow) { Slack = TimeSpan.FromMilliseconds(250) };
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

    public int Chunks => _chunks.Length;

    public int Length => _chunks[0].Chunk!.Length;

    public BroadcastPlan Plan { get; }

    public TimeSpan? ReachLimit { get; }

    /// <summary>The peers that spread the chunks, or null if this peer cannot choose them.</summary>
    public FirstPeers? FirstPeers { get; set; }

    public bool IsSent => _sent == _chunks.Length;

    /// <summary>The number of bytes that other peers have taken over.</summary>
    public int HandedOverBytes { get; private set; }

    public bool IsHandedOver => _handedOver == _chunks.Length;

    /// <summary>Returns the next chunk to send.</summary>
    public EnvelopeBody Next() => _chunks[_sent++];

    public void OnHandedOver(EnvelopeBody chunk)
    {
        _handedOver++;
        HandedOverBytes += chunk.Chunk!.IsParity ? 0 : chunk.Payload.Length;
    }
}
