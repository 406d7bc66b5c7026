using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer;

/// <summary>Chunks arrive at peer 0, through a router as from the wire.</summary>
public sealed class ChunkReceiverTests
{
    private const int Length = 100_000;

    private static readonly PeerSettings Settings = new()
    {
        Broadcast = new BroadcastSettings { MaxPayloadBytes = 5 * Length, Repair = new RepairSettings { MaxBytes = 6 * Length } },
    };

    private readonly PeerCounters _counters = new();
    private readonly RecordingOutput _output = new();
    private readonly PeerNeighbours _neighbours = new(Tables.Snapshot(Ids.Of(0)));
    private DirectRouter _router;
    private ulong _sequence = EnvelopeBody.FirstDirectSequence;
    private Instant _now = new(1_000_000);

    public ChunkReceiverTests() => _router = New(Settings);

    [Fact]
    public void The_last_chunk_should_be_acknowledged_when_all_others_are_there()
    {
        var whole = Whole();
        var chunks = Cut(whole);
        var last = chunks[^1];
        Assert.False(IsAcknowledged(last));
        Assert.All(chunks[1..^1], chunk => Assert.True(IsAcknowledged(chunk)));
        Assert.Empty(_output.Delivered);

        Receive(chunks[0]);
        Assert.Equal([last.Id, chunks[0].Id], Acknowledged().Order(ById));
        var delivered = Assert.Single(_output.Delivered).Body;
        Assert.Equal((whole.Id, whole.Type, whole.ClientId, 1), (delivered.Id, delivered.Type, delivered.ClientId, delivered.ChunkCount));
        Assert.True(delivered.Payload.Span.SequenceEqual(whole.Payload.Span));
        Assert.Equal((1, Instant.Never), (_counters.Delivered, _router.NextDeadline));
    }

    [Fact]
    public void Copies_should_be_acknowledged_and_change_nothing()
    {
        var chunks = Cut(Whole());
        Assert.True(IsAcknowledged(chunks[0]));
        Assert.True(IsAcknowledged(Again(chunks[0])));
        foreach (var chunk in chunks[1..])
            Receive(chunk);

        Acknowledged();
        Assert.All(chunks, chunk => Assert.True(IsAcknowledged(chunk)));
        Assert.All(chunks, chunk => Assert.True(IsAcknowledged(Again(chunk))));
        Assert.Single(_output.Delivered);
        Assert.Equal(Instant.Never, _router.NextDeadline);
    }

    [Fact]
    public void A_damaged_chunk_should_be_refused()
    {
        var chunk = Cut(Whole())[0];
        var damaged = chunk.Payload.ToArray();
        damaged[5]++;
        Assert.False(Receive(chunk with { Payload = damaged }));
        Assert.Equal(1, _counters.Refused);
        Assert.True(IsAcknowledged(chunk));
    }

    [Fact]
    public void A_chunk_that_contradicts_earlier_ones_should_be_refused()
    {
        var whole = Whole();
        Assert.True(IsAcknowledged(Cut(whole)[0]));
        Assert.False(IsAcknowledged(Cut(whole with { Payload = new byte[Length] })[1]));
        Assert.Equal(1, _counters.Refused);
    }

    [Fact]
    public void A_message_above_the_limit_should_be_refused()
    {
        Assert.False(IsAcknowledged(Cut(Whole(length: (5 * Length) + 1))[0]));
        Assert.Equal(1, _counters.Refused);
    }

    [Fact]
    public void Partial_messages_should_stay_within_the_capacity_and_one_origin_within_half_of_it()
    {
        Assert.Equal(3, Enumerable.Range(0, 5).Count(_ => IsAcknowledged(Cut(Whole(origin: 1))[0])));
        Assert.Equal(3, Enumerable.Range(2, 5).Count(origin => IsAcknowledged(Cut(Whole(origin))[0])));
        Assert.Equal(4, _counters.RoutesRefused);
    }

    [Fact]
    public void The_number_of_messages_should_be_bounded_too()
    {
        _router = New(new PeerSettings());
        Assert.Equal(128, Enumerable.Range(0, 130).Count(_ => IsAcknowledged(Cut(Whole(origin: 1, Chunk.MaxBytes + 1))[0])));
        Assert.Equal(128, Enumerable.Range(2, 130).Count(origin => IsAcknowledged(Cut(Whole(origin, Chunk.MaxBytes + 1))[0])));
    }

    [Fact]
    public void An_incomplete_message_should_expire_and_free_its_capacity()
    {
        var chunks = Cut(Whole(length: 5 * Length));
        Assert.True(IsAcknowledged(chunks[0]));
        Assert.False(IsAcknowledged(Cut(Whole())[0]));
        Assert.True(_router.NextDeadline - _now > LargeMessage.MaxFailures * Settings.RouteTimeout);

        _now = _router.NextDeadline;
        _router.Advance(_neighbours, _now, _output);
        Assert.Equal((1, Instant.Never), (_counters.LargeGivenUp, _router.NextDeadline));
        Assert.True(IsAcknowledged(Cut(Whole())[0]));
    }

    private static Comparer<MessageId> ById => Comparer<MessageId>.Create((left, right) => left.High.CompareTo(right.High));

    private DirectRouter New(PeerSettings settings) =>
        new(Ids.Of(0), settings, new SeenCache(TimeSpan.FromMinutes(1), 1000), _counters);

    private EnvelopeBody Whole(int origin = 1, int length = Length) => new(
        Ids.Of(origin), 7, ++_sequence, 0, "film", Enumerable.Range(0, length).Select(index => (byte)(index / 7)).ToArray(), Ids.Of(0),
        "peer-1");

    private EnvelopeBody[] Cut(EnvelopeBody whole) => [.. Chunk.Split(whole, 1).Select(Again)];

    /// <summary>Each attempt to deliver a chunk has an id of its own.</summary>
    private EnvelopeBody Again(EnvelopeBody chunk) => chunk with { Sequence = ++_sequence };

    private bool Receive(EnvelopeBody chunk)
    {
        var frame = new RouteFrame(chunk.Id, Ids.Of(0), 5, Envelope.FromWire(Envelope.Seal(chunk).Bytes));
        return _router.Receive(Ids.Peer(9), frame, _neighbours, _now, _output);
    }

    private bool IsAcknowledged(EnvelopeBody chunk)
    {
        Assert.True(Receive(chunk));
        return Acknowledged().Contains(chunk.Id);
    }

    private List<MessageId> Acknowledged() =>
        [.. _output.TakeSent<RouteResultFrame>().Where(sent => sent.Frame.Outcome == RouteOutcome.Delivered).Select(sent => sent.Frame.Id)];
}
