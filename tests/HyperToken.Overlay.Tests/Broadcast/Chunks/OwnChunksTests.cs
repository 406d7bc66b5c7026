using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Chunks;

/// <summary>One peer that knows 30 others and publishes large messages, or gets those of a leaf.</summary>
public sealed class OwnChunksTests
{
    private const int Length = 5_000_000;
    private static readonly BroadcastSettings Settings = new();
    private readonly PeerNeighbours _neighbours = new(Tables.Snapshot(Ids.Of(0), Ids.Peers(31)[1..]));
    private readonly RecordingOutput _output = new();
    private readonly BroadcastRouter _router = new(Settings, new MessageMemory(Settings.Repair), new RandomSource(1), new PeerCounters());

    [Fact]
    public void Chunks_should_wait_until_others_have_taken_over_earlier_ones()
    {
        var film = new EnvelopeBody(Ids.Of(0), 1, 1, 0, "film", new byte[Length]);
        _router.Publish(film, BroadcastPlan.Tree, reachLimit: null, _neighbours, Instant.Zero, _output);
        var sent = _output.TakeSent<BroadcastFrame>();
        Assert.Equal(64, sent.Count);

        var chunks = sent.Count;
        var now = Instant.Zero;
        while (sent.Count > 0)
        {
            now += TimeSpan.FromMilliseconds(1);
            var (to, frame) = sent[0];
            sent.RemoveAt(0);
            _router.Receive(to, new AckFrame(frame.Header.Id, frame.Header.Height, Load: 0, Reached: 1), _neighbours, now, _output);
            var next = _output.TakeSent<BroadcastFrame>();
            Assert.InRange(next.Count, 0, 2);
            sent.AddRange(next);
            chunks += next.Count;
        }

        var all = Overlay.Broadcast.Chunks.Chunk.Split(film, firstSequence: 1).Length;
        Assert.Equal(all + Overlay.Broadcast.Chunks.ParityChunks.CountFor(all), chunks);
        var progress = _output.Signals.OfType<BroadcastProgressed>().ToList();
        Assert.Equal(new BroadcastProgressed(film.Id, Length, Length), progress[^1]);
        Assert.Equal(progress.OrderBy(step => step.Bytes), progress);
        Assert.Equal(0, _router.OwnUnacknowledged);
    }

    [Fact]
    public void A_chunk_of_a_leaf_should_be_handed_to_one_other_peer()
    {
        var leaf = new Contact(Ids.Of(40), mode: ContactMode.Leaf);
        var film = new EnvelopeBody(leaf.Id, 1, 1, 0, "film", new byte[100_000]);
        foreach (var chunk in Overlay.Broadcast.Chunks.Chunk.Split(film, firstSequence: 1))
        {
            var header = new HopHeader(chunk.Id, BroadcastPlan.Supernode, TimeToLive: 63, Hops: 1, Height: PeerId.Bits);
            _router.Receive(leaf, new BroadcastFrame(header, Envelope.Seal(chunk)), _neighbours, Instant.Zero, _output);
            Assert.Equal(leaf, Assert.Single(_output.TakeSent<AckFrame>()).To);
            Assert.Equal(PeerId.Bits, Assert.Single(_output.TakeSent<BroadcastFrame>()).Frame.Header.Height);
        }

        Assert.Equal(film.Id, Assert.Single(_output.Delivered).Body.Id);
        Assert.Equal(100_000, _output.Signals.OfType<PartReceived>().Sum(part => part.Bytes.Length));
    }

    [Fact]
    public void Parts_should_not_be_reported_after_the_whole_message_has_arrived()
    {
        var film = new EnvelopeBody(Ids.Of(1), 1, 1, 0, "film", new byte[100_000]);
        var chunks = Overlay.Broadcast.Chunks.Chunk.Split(film, firstSequence: 1);
        foreach (var body in (EnvelopeBody[])[chunks[0], film, .. chunks[1..]])
            _router.Receive(
                new Contact(Ids.Of(2)),
                new BroadcastFrame(new HopHeader(body.Id, BroadcastPlan.Repair, 0, 1), Envelope.Seal(body)),
                _neighbours,
                Instant.Zero,
                _output);

        Assert.Equal(film.Id, Assert.Single(_output.Delivered).Body.Id);
        Assert.Single(_output.Signals.OfType<PartReceived>());
    }
}
