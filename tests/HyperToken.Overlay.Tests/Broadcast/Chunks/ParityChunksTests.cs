using FsCheck.Xunit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Chunks;

public sealed class ParityChunksTests
{
    private readonly PeerCounters _counters = new();
    private readonly RecordingOutput _output = new();
    private readonly MessageMemory _memory = new(new RepairSettings());
    private readonly PartialMessages _partial;

    public ParityChunksTests() => _partial = NewPartialMessages(_memory, new RandomSource(1));

    [Property(Replay = FixedSeed.Replay, MaxTest = 50)]
    public void A_message_should_be_complete_although_one_chunk_of_each_parity_is_missing(ulong seed)
    {
        var random = new RandomSource(seed);
        var whole = Whole(random, chunks: 2 + random.Next(210));
        var chunks = Chunk.Split(whole, 41);
        var parities = ParityChunks.Of(chunks);
        var missing = parities.Select((_, group) => group + (parities.Length * random.Next(chunks.Length / parities.Length))).ToHashSet();
        var arriving = chunks.Where((_, index) => !missing.Contains(index)).Concat(parities).ToArray();
        random.Shuffle<EnvelopeBody>(arriving);

        var partial = NewPartialMessages(new MessageMemory(new RepairSettings()), random);
        Assert.All(arriving[..^1], chunk => Assert.Null(partial.Add(chunk, Instant.Zero, output: null)));
        var complete = partial.Add(arriving[^1], Instant.Zero, output: null);
        Assert.Equal(whole.Id, complete!.Id);
        Assert.True(complete.Payload.Span.SequenceEqual(whole.Payload.Span));
    }

    [Fact]
    public void A_computed_chunk_should_be_kept_for_others_and_reported_to_the_application()
    {
        var chunks = Chunk.Split(Whole(new RandomSource(1), chunks: 60), 41);
        foreach (var chunk in (EnvelopeBody[])[.. ParityChunks.Of(chunks), .. chunks[..^1]])
            _partial.Add(chunk, Instant.Zero, _output);

        Assert.Equal(Envelope.Seal(chunks[^1]).Bytes.ToArray(), _memory.Find(chunks[^1].Id)!.Envelope.Bytes.ToArray());
        Assert.Equal(chunks[^1].Chunk!.Offset, Assert.Single(_output.Signals.OfType<PartReceived>()).Offset);
    }

    [Fact]
    public void A_forged_parity_chunk_should_do_no_harm()
    {
        var whole = Whole(new RandomSource(1), chunks: 60);
        var chunks = Chunk.Split(whole, 41);
        var forged = ParityChunks.Of(Chunk.Split(whole with { Payload = new byte[whole.Payload.Length] }, 41))[0];
        forged = forged with { Chunk = forged.Chunk! with { MerkleRoot = chunks[0].Chunk!.MerkleRoot } };
        Assert.True(Envelope.FromWire(Envelope.Seal(forged).Bytes).TryOpen(out _));
        foreach (var chunk in (EnvelopeBody[])[forged, .. chunks[..^1]])
            Assert.Null(_partial.Add(chunk, Instant.Zero, _output));

        Assert.Equal(1, _counters.Refused);
        Assert.True(_partial.Add(chunks[^1], Instant.Zero, _output)!.Payload.Span.SequenceEqual(whole.Payload.Span));
    }

    private static EnvelopeBody Whole(RandomSource random, int chunks)
    {
        var payload = new byte[((chunks - 1) * Chunk.MaxBytes) + 1 + random.Next(Chunk.MaxBytes)];
        for (var i = 0; i < payload.Length; i++)
            payload[i] = (byte)random.NextBits();

        return new EnvelopeBody(Ids.Of(1), 7, 3, 0, "film", payload);
    }

    private PartialMessages NewPartialMessages(MessageMemory memory, RandomSource random) =>
        new(new RepairSettings(), memory, new Congestion(memory, new RandomSource(0)), random, _counters);
}
