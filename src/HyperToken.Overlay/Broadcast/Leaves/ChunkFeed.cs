using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Leaves;

/// <summary>
/// Brings a supernode's leaves the chunks that it has withheld. A whole message would overflow their links' queues, so each primary leaf
/// gets it as fast as its own link takes it. The other leaves get a digest a little later, in case their primary has failed them.
/// </summary>
internal sealed class ChunkFeed(MessageMemory memory, Congestion congestion, PeerCounters counters)
{
    /// <summary>A quarter of a link's default queue. At half, the link would hold up this peer's own broadcasts.</summary>
    private const int MaxQueuedBytes = 512 << 10;

    /// <summary>Beyond this many, the oldest digest leaves early.</summary>
    private const int MaxWaitingDigests = 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    // These hold ids, so that the memory alone decides how long chunks are kept. That bounds the queues too.
    private readonly Dictionary<PeerId, Queue<MessageId>> _unsent = [];
    private readonly Queue<WaitingDigest> _waitingDigests = [];
    private Instant _nextSendAt = Instant.Never;

    public Instant NextDeadline => Instant.Min(_nextSendAt, _waitingDigests.TryPeek(out var next) ? next.DueAt : Instant.Never);

    private DigestBuilder Digests => field ??= new DigestBuilder();

    /// <summary>Begins to send chunks of one message, which are in their order.</summary>
    public void Add(HeldMessage[] chunks, PeerId origin, Turn turn)
    {
        if (turn.Neighbours.Role is not { IsLeaf: false } role)
            return;

        HashSet<PeerId> served = [origin];
        foreach (var leaf in role.PrimaryLeaves)
        {
            if (served.Add(leaf.Id))
                Enqueue(leaf.Id, chunks);
        }

        if (_waitingDigests.Count == MaxWaitingDigests)
            Send(_waitingDigests.Dequeue(), turn);

        var numbers = new SequenceRange(chunks[0].Sequence, chunks[^1].Sequence);
        _waitingDigests.Enqueue(new WaitingDigest(chunks[0].Stream, numbers, served, turn.Now + DigestComparer.MinAge));
        SendChunks(turn);
    }

    public void Advance(Turn turn)
    {
        if (_nextSendAt <= turn.Now)
            SendChunks(turn);

        while (_waitingDigests.TryPeek(out var next) && next.DueAt <= turn.Now)
            Send(_waitingDigests.Dequeue(), turn);
    }

    private void Enqueue(in PeerId leaf, HeldMessage[] chunks)
    {
        if (!_unsent.TryGetValue(leaf, out var unsent))
        {
            unsent = [];
            _unsent.Add(leaf, unsent);
        }

        foreach (var chunk in chunks)
            unsent.Enqueue(chunk.Id);
    }

    private void SendChunks(Turn turn)
    {
        foreach (var (id, unsent) in _unsent)
        {
            if (turn.Neighbours.Find(id) is { } leaf)
                FillLink(leaf, unsent, turn);
            else
                unsent.Clear();

            if (unsent.Count == 0)
                _unsent.Remove(id);
        }

        _nextSendAt = _unsent.Count == 0 ? Instant.Never : turn.Now + Interval;
    }

    private void FillLink(Contact leaf, Queue<MessageId> unsent, Turn turn)
    {
        var room = MaxQueuedBytes - (turn.Neighbours.QueuedBytesTo?.Invoke(leaf.Id) ?? 0);
        while (unsent.TryPeek(out var id))
        {
            var held = memory.Find(id);
            if (held is not null && room <= 0)
                return;

            unsent.Dequeue();
            if (held is null)
            {
                counters.PayloadsLost++;
            }
            else if (held.Withholding == Withholding.None)
            {
                room -= held.Length;
                Send(leaf, held, turn);
            }
        }
    }

    /// <summary>The header is no repair header, however old the chunk is. Otherwise the leaf would fetch those that still wait.</summary>
    private void Send(Contact leaf, HeldMessage chunk, Turn turn)
    {
        var header = LeafService.HeaderOf(chunk) with { Age = chunk.AgeForHeader(turn.Now) };
        turn.Send(leaf, new BroadcastFrame(header, chunk.Envelope) { Pacing = congestion.PacingForLeaves(chunk, turn.Now) });
        congestion.OnSentToLeaves(chunk.Length, turn.Now);
        counters.PayloadsSent++;
    }

    private void Send(WaitingDigest digest, Turn turn)
    {
        if (turn.Neighbours.Role is not { } role)
            return;

        Contact[] leaves = [.. role.PrimaryLeaves.Concat(role.StandbyLeaves).Where(leaf => !digest.Served.Contains(leaf.Id))];
        if (leaves is [])
            return;

        int[] positions = [.. Enumerable.Range(0, memory.Window.Count).Where(index => digest.Lists(memory.Window.EntryAt(index)))];
        var frame = new DigestFrame(Digests.Build(memory.Window, positions, turn.Now), WantsReply: false);
        foreach (var leaf in leaves)
            turn.Send(leaf, congestion.WithReportFor(leaf, frame));

        counters.DigestsSent += leaves.Length;
    }

    private sealed record WaitingDigest(StreamId Stream, SequenceRange Numbers, HashSet<PeerId> Served, Instant DueAt)
    {
        public bool Lists(in RingEntry entry) =>
            entry.Stream == Stream
            && entry.Range.First >= Numbers.First
            && entry.Range.Last <= Numbers.Last
            && entry.MayListFor(DigestRecipient.Leaf);
    }
}
