using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Wire;

public sealed class FairQueueTests
{
    private readonly FairQueue _queue = new();
    private ulong _sequence;

    [Fact]
    public void A_short_message_should_pass_the_backlog_of_another_origin()
    {
        Add(origin: 1, bytes: 8_000, count: 100);
        var light = Add(origin: 2, bytes: 100);

        Assert.Equal(light, _queue.TakeNext());
    }

    [Fact]
    public void Origins_should_share_the_link_by_bytes_and_not_by_messages()
    {
        var heavy = Add(origin: 1, bytes: 8_000, count: 100).Envelope!.Stream;
        Add(origin: 2, bytes: 800, count: 1_000);

        var sent = Enumerable.Range(0, 500).Select(_ => _queue.TakeNext()).ToLookup(frame => frame.Envelope!.Stream == heavy);

        Assert.InRange((double)sent[true].Sum(frame => frame.Length) / sent[false].Sum(frame => frame.Length), 0.95, 1.05);
    }

    [Fact]
    public void The_origin_that_has_filled_the_queue_should_lose_its_oldest_message()
    {
        Add(origin: 2, bytes: 100);
        var oldest = Add(origin: 1, bytes: 8_000);
        Add(origin: 1, bytes: 8_000, count: 3);

        Assert.Equal(oldest, _queue.Evict());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_frame_should_come_out_once_and_in_the_order_of_its_origin(ulong seed)
    {
        var random = new RandomSource(seed);
        List<EncodedFrame> added = [], removed = [];
        for (var step = 0; step < 2_000; step++)
        {
            if (_queue.Count == 0 || random.Next(100) < 55)
                added.Add(Add(origin: (ulong)random.Next(20), bytes: random.Next(7_000)));
            else
                removed.Add(random.Next(4) == 0 ? _queue.Evict() : _queue.TakeNext());
        }

        Assert.Equal(added.Sum(frame => frame.Length) - removed.Sum(frame => frame.Length), _queue.Bytes);
        while (_queue.Count > 0)
            removed.Add(_queue.TakeNext());

        Assert.Equal(added.OrderBy(frame => frame.Envelope!.Stream.High), removed.OrderBy(frame => frame.Envelope!.Stream.High));
    }

    /// <summary>Returns the last of the frames.</summary>
    private EncodedFrame Add(ulong origin, int bytes, int count = 1)
    {
        EncodedFrame frame = default;
        for (var i = 0; i < count; i++)
        {
            var envelope = Envelope.Seal(new EnvelopeBody(PeerId.Derive(1, origin), 1, ++_sequence, 0, "line", new byte[bytes]));
            frame = FrameCodec.Encode(new BroadcastFrame(new HopHeader(envelope.Id, BroadcastPlan.Tree, TimeToLive: 9, Hops: 1), envelope));
            _queue.Add(frame);
        }

        return frame;
    }
}
