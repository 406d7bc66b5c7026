using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Chunks;

public sealed class PartialMessagesTests
{
    private const int Length = 100_000;
    private static readonly RepairSettings Settings = new() { MaxBytes = 6 * Length };
    private readonly PeerCounters _counters = new();
    private readonly RecordingOutput _output = new();
    private readonly PeerNeighbours _neighbours = new(Tables.Snapshot(Ids.Of(0), Ids.Peers(20)[1..]));
    private readonly PartialMessages _partial;
    private Instant _now = new(1_000_000);

    public PartialMessagesTests()
    {
        var memory = new MessageMemory(Settings);
        _partial = new PartialMessages(Settings, memory, new Congestion(memory, new RandomSource(0)), new RandomSource(1), _counters);
    }

    [Fact]
    public void The_last_chunk_should_complete_the_message_whatever_the_order()
    {
        var chunks = Cut(origin: 1);
        Assert.All(chunks[1..].Reverse(), chunk => Assert.Null(_partial.Add(chunk, _now, _output)));
        var whole = _partial.Add(chunks[0], _now, _output);
        Assert.Equal((7UL, 3UL, Length), (whole!.Incarnation, whole.Sequence, whole.Payload.Length));
    }

    [Fact]
    public void Late_chunks_should_be_asked_for_again_and_again_once_most_have_come()
    {
        var chunks = Cut(origin: 1);
        _partial.Add(chunks[0], _now, _output);
        Pass(TimeSpan.FromSeconds(10));
        Assert.Empty(_output.TakeSent<FetchFrame>());

        foreach (var chunk in chunks[2..])
            _partial.Add(chunk, _now, _output);

        Pass(TimeSpan.FromSeconds(30));
        var asked = _output.TakeSent<FetchFrame>().ToList();
        Assert.InRange(asked.Count, 3, 150);
        Assert.All(asked, sent => Assert.Equal([new SequenceRange(2, 2)], Assert.Single(sent.Frame.Streams).Ranges));
    }

    [Fact]
    public void A_chunk_that_contradicts_the_others_should_be_refused()
    {
        _partial.Add(Cut(origin: 1)[0], _now, _output);
        var other = Chunk.Split(Whole(origin: 1) with { Payload = new byte[Length + 1] }, 1);
        Assert.False(_partial.Accepts(other[1]));
        Assert.True(_partial.Accepts(Cut(origin: 1)[1]));
        Assert.True(_partial.Accepts(Cut(origin: 2)[1]));
    }

    [Fact]
    public void An_incomplete_message_should_be_given_up_after_the_repair_window()
    {
        _partial.Add(Cut(origin: 1)[0], _now, _output);
        Pass(Settings.Window - TimeSpan.FromSeconds(1));
        Assert.Equal(0, _counters.LargeGivenUp);
        Pass(TimeSpan.FromSeconds(2));
        Assert.Equal(1, _counters.LargeGivenUp);
        Assert.Equal(new PartsGivenUp(Whole(origin: 1).Id), Assert.Single(_output.Signals));
        Assert.Equal(Instant.Never, _partial.NextDeadline);
    }

    [Fact]
    public void Partial_messages_should_stay_within_the_capacity_and_one_origin_within_half_of_it()
    {
        for (ulong message = 1; message <= 5; message++)
            _partial.Add(Chunk.Split(Whole(origin: 1) with { Sequence = message }, 100 * message)[0], _now, _output);

        Assert.Equal(2, _counters.LargeGivenUp);
        for (var origin = 2; origin <= 10; origin++)
            _partial.Add(Cut(origin)[0], _now, _output);

        Assert.Equal(14 - 6, _counters.LargeGivenUp);
    }

    [Fact]
    public void A_message_that_was_given_up_should_not_begin_anew_and_push_out_others()
    {
        var messages = Enumerable.Range(1, 4)
            .Select(number => Chunk.Split(Whole(origin: 1) with { Sequence = (ulong)number }, 100 * (ulong)number))
            .ToArray();
        foreach (var chunks in messages)
            _partial.Add(chunks[0], _now, _output);

        Assert.Equal(1, _counters.LargeGivenUp);
        _partial.Add(messages[0][1], _now, _output);
        Assert.Equal(1, _counters.LargeGivenUp);
    }

    private static EnvelopeBody Whole(int origin) => new(Ids.Of(origin), 7, 3, 0, "film", new byte[Length]);

    private static EnvelopeBody[] Cut(int origin) => Chunk.Split(Whole(origin), 1);

    private void Pass(TimeSpan span)
    {
        var end = _now + span;
        while (_partial.NextDeadline is var due && due <= end)
        {
            _now = due;
            _partial.Advance(new Turn(_neighbours, _now, _output));
        }

        _now = end;
    }
}
