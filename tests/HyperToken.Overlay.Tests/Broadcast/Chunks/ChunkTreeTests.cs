using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Broadcast.Tree;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Chunks;

/// <summary>How chunks spread along their trees, where that differs from small messages.</summary>
public sealed class ChunkTreeTests
{
    [Fact]
    public void The_largest_subtrees_should_get_a_chunk_first()
    {
        var rig = new TreeRig(Ids.Peers(300)[1..]);
        var film = rig.Body(TreeTables.Self, payloadBytes: 100_000) with { Origin = PeerId.Derive(7, 7) };
        rig.Receive(rig.Neighbours.Linked.First(), Chunk.Split(film, firstSequence: 1)[0], PeerId.Bits);

        var heights = rig.TakePayloads().Select(sent => sent.Frame.Header.Height).ToList();
        Assert.InRange(heights.Count, 2, 12);
        Assert.Equal(heights.OrderDescending(), heights);
    }

    [Fact]
    public void A_chunk_should_get_more_time_while_answers_are_late()
    {
        var rig = new TreeRig(TreeTables.InBucket(255, 2));
        var start = rig.Now;
        rig.Publish(payloadBytes: 100_000);
        var payloads = rig.TakePayloads();
        var prompt = payloads[0].To;
        foreach (var (delay, (_, payload)) in new[] { 50, 200 }.Zip(payloads.Where(sent => sent.To == prompt)))
        {
            rig.Now = start + TimeSpan.FromMilliseconds(delay);
            rig.Acknowledge(prompt, payload);
        }

        List<(Contact To, OfferFrame Frame)> offers;
        do
            rig.WaitUntilDue();
        while ((offers = rig.TakeOffers()).Count == 0);

        // The time for a contact whose round trip is unknown, 250 ms, plus twice what the line needs for the chunks ahead.
        Assert.InRange((rig.Now - start).TotalMilliseconds, 500, 750);
        Assert.Contains(offers, sent => sent.To != prompt);
    }

    [Fact]
    public void A_chunk_should_be_offered_to_any_others_if_its_first_peer_is_silent()
    {
        var rig = new TreeRig([.. TreeTables.InBucket(250, 1), .. TreeTables.InBucket(255, 10)]);
        var silent = TreeTables.InBucket(250, 1)[0];
        rig.Publish(payloadBytes: 11 * Chunk.MaxBytes);
        var payloads = rig.TakePayloads();
        foreach (var (to, payload) in payloads.Where(sent => sent.To.Id != silent.Id))
            rig.Acknowledge(to, payload);

        rig.WaitUntilDue();
        Assert.Equal(4, rig.TakeOffers().Select(sent => sent.To.Id).Distinct().Count());
    }

    [Fact]
    public void An_origin_should_not_get_its_own_chunks_back()
    {
        var contacts = TreeTables.InBucket(255, 2);
        var rig = new TreeRig(contacts);
        var film = rig.Body(contacts[0].Id, payloadBytes: 1_000_000);
        foreach (var chunk in Chunk.Split(film, firstSequence: 1))
            rig.Receive(contacts[0], chunk, PeerId.Bits);

        Assert.All(rig.TakePayloads(), sent => Assert.Equal(contacts[1].Id, sent.To.Id));
    }
}
