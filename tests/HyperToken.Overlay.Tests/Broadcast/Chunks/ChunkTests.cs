using FsCheck.Xunit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Chunks;

public sealed class ChunkTests
{
    private const ulong First = 41;

    [Property(Replay = FixedSeed.Replay, MaxTest = 100)]
    public void The_chunks_of_a_message_should_be_all_of_it_in_order(ulong seed)
    {
        var whole = Whole(new RandomSource(seed));
        var chunks = Chunk.Split(whole, First);
        var joined = chunks.SelectMany(chunk => chunk.Payload.ToArray()).ToArray();

        Assert.Equal(whole.Payload.ToArray(), joined);
        Assert.All(chunks, chunk => Assert.InRange(chunk.Payload.Length, 1, Chunk.MaxBytes));
        Assert.Equal(Enumerable.Range(0, chunks.Length).Select(index => First + (ulong)index), chunks.Select(chunk => chunk.Sequence));
        Assert.DoesNotContain(whole.Id, chunks.Select(chunk => chunk.Id));
    }

    [Property(Replay = FixedSeed.Replay, MaxTest = 50)]
    public void Each_chunk_should_travel_alone_and_not_if_a_single_bit_changes(ulong seed)
    {
        var random = new RandomSource(seed);
        var chunks = Chunk.Split(Whole(random), First);
        var chunk = chunks[random.Next(chunks.Length)];
        var bytes = Envelope.Seal(chunk).Bytes.ToArray();

        Assert.True(Envelope.FromWire(bytes).TryOpen(out var body));
        Assert.Equal(chunk.Payload.ToArray(), body.Payload.ToArray());
        Assert.True(body.Chunk!.IsOfSameMessage(chunk.Chunk!));
        Assert.Equal((chunk.Chunk!.Index, chunk.ChunkCount), (body.Chunk.Index, body.ChunkCount));

        var payloadAt = bytes.AsSpan().IndexOf(chunk.Payload.Span);
        bytes[payloadAt + random.Next(chunk.Payload.Length)] ^= (byte)(1 << random.Next(8));
        Assert.False(Envelope.FromWire(bytes).TryOpen(out _));
    }

    [Fact]
    public void A_chunk_with_a_changed_index_count_length_or_path_should_not_match()
    {
        var chunks = Chunk.Split(Whole(new RandomSource(5)), First);
        var chunk = chunks[1].Chunk!;
        var bytes = chunks[1].Payload.Span;
        Assert.True(chunk.Matches(bytes));
        Assert.False((chunk with { Index = 0 }).Matches(bytes));
        Assert.False((chunk with { Index = -1 }).Matches(bytes));
        Assert.False((chunk with { Index = chunk.Count }).Matches(bytes));
        Assert.False((chunk with { Count = 1, Index = 0 }).Matches(bytes));
        Assert.False((chunk with { Count = int.MaxValue }).Matches(bytes));
        Assert.False((chunk with { MessageLength = chunk.MessageLength + chunk.Count }).Matches(bytes));
        Assert.False((chunk with { MessageLength = -1 }).Matches(bytes));
        Assert.False((chunk with { MerklePath = chunk.MerklePath[1..] }).Matches(bytes));
        Assert.False((chunk with { MerklePath = new byte[chunk.MerklePath.Length + 16] }).Matches(bytes));
        Assert.False(chunk.Matches(bytes[1..]));
    }

    [Fact]
    public void Tiny_chunks_should_be_refused()
    {
        var payload = new byte[3 * (Chunk.MinBytes - 1)];
        var tree = new HashTree(payload, Chunk.MinBytes - 1);
        var chunk = new Chunk(1, 0, 3, payload.Length, tree.Root, tree.PathOf(0));
        Assert.True(HashTree.VerifyPath(payload.AsSpan(0, Chunk.MinBytes - 1), 0, 3, chunk.MerklePath.Span, chunk.MerkleRoot.Span));
        Assert.False(chunk.Matches(payload.AsSpan(0, Chunk.MinBytes - 1)));
    }

    private static EnvelopeBody Whole(RandomSource random)
    {
        var payload = new byte[Chunk.MaxBytes + 1 + random.Next(20 * Chunk.MaxBytes)];
        for (var i = 0; i < payload.Length; i++)
            payload[i] = (byte)random.NextBits();

        return new EnvelopeBody(Ids.Of(1), 7, 3, 0, "film", payload);
    }
}
