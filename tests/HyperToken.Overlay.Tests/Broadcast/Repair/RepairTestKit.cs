using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>The repair of one peer. The test plays all others.</summary>
public abstract class RepairTestKit
{
    private protected static readonly Contact[] Others = Ids.Peers(60)[1..];
    private protected static readonly Contact Other = Others[0];
    private protected readonly RecordingOutput _output = new();
    private protected readonly PeerNeighbours _neighbours = new(Tables.Snapshot(Ids.Of(0), Others));
    private protected Instant _now = At(1000);

    private protected Turn Turn => new(_neighbours, _now, _output);

    private protected readonly List<Contact> _told = [];

    /// <summary>Lets two peers exchange frames until both are silent. A frame takes 20 ms.</summary>
    private protected int Converse(Side here, Side there)
    {
        var rounds = 0;
        var self = Ids.Peer(0);
        var (toThere, toHere) = (new RecordingOutput(), new RecordingOutput());
        for (; rounds < 1_000; rounds++)
        {
            Pass(TimeSpan.FromMilliseconds(20));
            if (here.Exchange.NextDeadline <= _now && here.Memory.Count < 3_000)
                here.Exchange.Advance(new Turn(new PeerNeighbours(NeighbourSnapshot.Empty(self.Id, 20)), _now, toThere));

            var (forThere, forHere) = (toThere.Sent.ToList(), toHere.Sent.ToList());
            toThere.Sent.Clear();
            toHere.Sent.Clear();
            forThere.ForEach(sent => Take(there, self, sent.Frame, toHere));
            forHere.ForEach(sent => Take(here, Other, sent.Frame, toThere));
            if (rounds > 30 && toThere.Sent.Count + toHere.Sent.Count == 0)
                break;
        }

        return rounds;
    }

    private protected void Take(Side side, Contact from, Frame frame, RecordingOutput output)
    {
        switch (frame)
        {
            case DigestFrame digest:
                side.Exchange.OnDigest(from, digest, new Turn(_neighbours, _now, output));
                break;
            case FetchFrame fetch:
                side.Exchange.OnFetch(from, fetch, new Turn(_neighbours, _now, output));
                break;
            case BroadcastFrame broadcast:
                Assert.True(broadcast.Envelope.TryOpen(out var body));
                Assert.Equal(MemoryVerdict.New, side.Memory.TryHold(broadcast.Envelope, body, _now, out _));
                side.Exchange.OnNewMessage(new Turn(_neighbours, _now, output));
                break;
        }
    }

    private protected List<(Instant At, DigestFrame Frame)> Told(Side side, int seconds = 0, int milliseconds = 0)
    {
        _told.Clear();
        var told = new List<(Instant, DigestFrame)>();
        var end = _now + TimeSpan.FromMilliseconds((1000 * seconds) + milliseconds);
        while (side.Exchange.NextDeadline is var due && due <= end)
        {
            _now = due;
            side.Exchange.Advance(Turn);
            foreach (var (to, frame) in _output.TakeSent<DigestFrame>())
            {
                told.Add((_now, frame));
                _told.Add(to);
            }
        }

        _now = end;
        return told;
    }

    private protected void Hold(Side side, Envelope envelope)
    {
        Assert.True(envelope.TryOpen(out var body));
        Assert.Equal(MemoryVerdict.New, side.Memory.TryHold(envelope, body, _now, out _));
        side.Exchange.OnNewMessage(Turn);
    }

    private protected void Pass(TimeSpan span) => _now += span;

    private protected static Instant At(int seconds) => new(seconds * 1_000_000L);

    private protected static Envelope Message(int origin, int sequence, int payloadBytes = 1) =>
        Envelope.Seal(new EnvelopeBody(Ids.Of(origin), 1, (ulong)sequence, 0, "line", new byte[payloadBytes]));

    /// <summary>A digest of the latest messages.</summary>
    private protected static DigestFrame Digest(params StreamRanges[] streams) => new(streams, WantsReply: false, SpanMillis: 10_000);

    /// <summary>A digest of all kept messages.</summary>
    private protected static DigestFrame WholeDigest(params StreamRanges[] streams) => new(streams, WantsReply: false, SpanMillis: 120_000);

    private protected static FetchFrame Fetch(params StreamRanges[] streams) => new(streams);

    private protected static StreamRanges Offer(int origin, uint ageMillis, params (ulong First, ulong Last)[] ranges) =>
        new(StreamId.Of(Ids.Of(origin), 1), ageMillis, [.. ranges.Select(range => new SequenceRange(range.First, range.Last))]);

    /// <summary>The memory and the repair exchange of one peer.</summary>
    private protected sealed class Side
    {
        public Side(RepairSettings? settings = null, ulong seed = 1, bool catchesUp = false, MessageMemory? memory = null)
        {
            var broadcast = new BroadcastSettings { Repair = settings ?? new RepairSettings(), CatchUp = catchesUp };
            Memory = memory ?? new MessageMemory(broadcast.Repair);
            Congestion = new Congestion(Memory, new RandomSource(0));
            Partial = new PartialMessages(broadcast.Repair, Memory, Congestion, new RandomSource(seed), Counters);
            Exchange = new RepairExchange(
                broadcast, Memory, Congestion, BroadcastSignatures.None, Memory.PendingFetches.Scores, Partial, new RandomSource(seed),
                Counters, new PeerScratch());
        }

        public PeerCounters Counters { get; } = new();

        public MessageMemory Memory { get; }

        public Congestion Congestion { get; }

        public PartialMessages Partial { get; }

        public RepairExchange Exchange { get; }
    }
}
