using System.Buffers.Binary;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Signs this peer's messages. Verifying a signature takes longer than everything else that a peer does with a message, so messages share
/// signatures. Broadcasts share one per pack. Direct messages are batched while earlier ones are in flight.
/// </summary>
internal sealed class MessageSigner(KeyPair keys, ChannelId? channel = null)
{
    /// <summary>The longest time that a message waits to be signed.</summary>
    public static readonly TimeSpan MaxBatchDelay = TimeSpan.FromMilliseconds(25);

    /// <summary>The number of messages that are signed individually before batching begins.</summary>
    public const int Burst = 40;

    /// <summary>The number of large messages whose proofs are cached: twice as many as this peer sends concurrently.</summary>
    private const int MaxCachedProofs = 256;

    private readonly List<Envelope> _unsigned = [];
    private readonly Outbox _outbox = new();
    private readonly Dictionary<UInt128, MessageProof> _chunkProofs = [];
    private TokenBucket _budget = new(Burst, MaxBatchDelay);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>The number of messages that wait to be signed.</summary>
    public int Waiting => _unsigned.Count;

    /// <summary>Returns a signer for the broadcasts of a channel.</summary>
    public MessageSigner Within(ChannelId id) => new(keys, id);

    /// <summary>Signs a pack, a single broadcast or a chunk at once.</summary>
    public MessageProof SignNow(EnvelopeBody[] messages) => messages is [{ Chunk: not null } chunk]
        ? ProofOf(chunk)
        : new MessageProof(keys.Point, keys.Sign(MessageProof.SignedBytes(Pack.HashTreeOf(messages).Root.Span, channel)));

    /// <summary>Returns a signed copy of a broadcast that this peer has sent without a signature.</summary>
    public Envelope SignLate(Envelope unsigned)
    {
        var messages = unsigned.OpenAll();
        return Envelope.Seal(messages, SignNow(messages));
    }

    /// <summary>Encodes a direct message, and signs it now or later.</summary>
    /// <param name="body">The message, or a chunk of a large one.</param>
    /// <param name="mayWait">
    /// Whether the message may wait for a batch. <see cref="WrapOutput"/> holds back its frames until it is signed.
    /// </param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the held-back frames if this message completes a batch.</param>
    public Envelope Seal(EnvelopeBody body, bool mayWait, Instant now, IPeerOutput output)
    {
        if (body.Chunk is not null)
            return Envelope.Seal(body with { Proof = ProofOf(body) });

        var envelope = Envelope.Seal(body);
        envelope.AwaitsSignature = true;
        _unsigned.Add(envelope);
        if (Waiting == MessageProof.MaxCount || !mayWait || (Waiting == 1 && _budget.TryTake(now)))
            Sign(output);
        else
            NextDeadline = Instant.Min(NextDeadline, now + MaxBatchDelay);

        return envelope;
    }

    /// <summary>Returns an output that holds back messages until they are signed.</summary>
    public IPeerOutput WrapOutput(IPeerOutput output)
    {
        if (output != _outbox)
            _outbox.Output = output;

        return _outbox;
    }

    /// <summary>Signs the messages that have waited long enough, and sends them.</summary>
    public void Advance(Instant now, IPeerOutput output)
    {
        if (NextDeadline <= now)
            SignAll(now, output);
    }

    /// <summary>Signs and sends all waiting messages. Call it when no further message is expected soon.</summary>
    public void SignAll(Instant now, IPeerOutput output)
    {
        if (Waiting == 0)
            return;

        // The signature counts against the budget, but is made even if the budget is spent.
        _budget.TryTake(now);
        Sign(output);
    }

    private void Sign(IPeerOutput output)
    {
        var hashes = new byte[Waiting * HashTree.HashBytes];
        for (var i = 0; i < Waiting; i++)
            _unsigned[i].Hash(_unsigned[i].OpenAll(), hashes.AsSpan(i * HashTree.HashBytes));

        var tree = new HashTree(hashes);
        var signature = keys.Sign(MessageProof.SignedBytes(tree.Root.Span, channel));
        for (var i = 0; i < Waiting; i++)
            _unsigned[i].Sign(new MessageProof(keys.Point, signature, i, Waiting, tree.PathOf(i)));

        _unsigned.Clear();
        NextDeadline = Instant.Never;
        _outbox.Flush(output);
    }

    /// <summary>Returns the signature that all chunks of a large message share, and caches it.</summary>
    private MessageProof ProofOf(EnvelopeBody chunk)
    {
        Span<byte> hash = stackalloc byte[HashTree.HashBytes];
        MessageProof.HashOf(chunk, encoded: default, hash);
        var root = BinaryPrimitives.ReadUInt128BigEndian(hash);
        if (_chunkProofs.TryGetValue(root, out var proof))
            return proof;

        if (_chunkProofs.Count == MaxCachedProofs)
            _chunkProofs.Clear();

        return _chunkProofs[root] = new MessageProof(keys.Point, keys.Sign(MessageProof.SignedBytes(hash, channel)));
    }

    /// <summary>Buffers frames until their messages are signed. All other output passes through.</summary>
    private sealed class Outbox : IPeerOutput
    {
        private readonly Queue<(Contact To, Frame Frame)> _waiting = [];

        public IPeerOutput Output { get; set; } = null!;

        public void Send(Contact to, Frame frame)
        {
            if (frame is RouteFrame { Envelope.AwaitsSignature: true })
                _waiting.Enqueue((to, frame));
            else
                Output.Send(to, frame);
        }

        public void Signal(PeerSignal signal) => Output.Signal(signal);

        public void Deliver(EnvelopeBody body, int hops) => Output.Deliver(body, hops);

        public void Flush(IPeerOutput output)
        {
            while (_waiting.TryDequeue(out var frame))
                output.Send(frame.To, frame.Frame);
        }
    }
}
