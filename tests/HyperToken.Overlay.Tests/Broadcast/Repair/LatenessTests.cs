using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>If messages take seconds, as on a busy machine, one that has not arrived yet is not missing.</summary>
public sealed class LatenessTests : RepairTestKit
{
    private readonly Side _side = new();

    [Fact]
    public void A_lagging_peer_should_be_notified_of_missing_messages_later()
    {
        Hold(_side, Message(1, 1));
        Hold(_side, Message(2, 1));
        Pass(TimeSpan.FromSeconds(3));
        _side.Exchange.OnDigest(Other, Digest(Offer(1, 1_000, (1, 1))), Turn);
        Assert.Empty(_output.TakeSent<DigestFrame>());

        Pass(TimeSpan.FromSeconds(1.5));
        _side.Exchange.OnDigest(Other, Digest(Offer(1, 2_500, (1, 1))), Turn);
        Assert.Single(_output.TakeSent<DigestFrame>());
    }

    [Fact]
    public void A_lagging_peer_should_fetch_missing_messages_later()
    {
        Hold(_side, Message(1, 1));
        _side.Exchange.OnDigest(Other, Digest(Offer(1, 4_000, (1, 1)), Offer(2, 3_000, (1, 1))), Turn);
        Assert.Empty(_output.TakeSent<FetchFrame>());

        Pass(TimeSpan.FromSeconds(2));
        _side.Exchange.OnDigest(Other, Digest(Offer(1, 6_000, (1, 1)), Offer(2, 5_000, (1, 1))), Turn);
        Assert.Single(_output.TakeSent<FetchFrame>());
    }

    [Fact]
    public void Chunks_should_not_be_asked_for_while_others_of_their_message_arrive()
    {
        var chunks = Chunk.Split(new EnvelopeBody(Ids.Of(1), 1, 1, 0, "film", new byte[100_000]), firstSequence: 1);
        foreach (var chunk in chunks[..3])
        {
            Pass(TimeSpan.FromSeconds(1));
            Hold(_side, Envelope.Seal(chunk));
            _side.Partial.Add(chunk, _now, _output);
        }

        var all = new StreamRanges(StreamId.Of(Ids.Of(1), chunks[0].Incarnation), 2_500, [new SequenceRange(1, (ulong)chunks.Length)]);
        Pass(TimeSpan.FromSeconds(2));
        _side.Exchange.OnDigest(Other, Digest(all), Turn);
        Assert.Empty(_output.TakeSent<FetchFrame>());

        Pass(TimeSpan.FromSeconds(1));
        _side.Exchange.OnDigest(Other, Digest(all), Turn);
        Assert.Equal(
            [new SequenceRange(4, (ulong)chunks.Length)],
            Assert.Single(Assert.Single(_output.TakeSent<FetchFrame>()).Frame.Streams).Ranges);
    }

    [Fact]
    public void Answers_that_do_not_come_should_be_waited_for_longer_and_longer()
    {
        var asks = new List<Instant>();
        for (var i = 0; i < 300; i++)
        {
            _side.Exchange.OnDigest(Other, Digest(Offer(1, 3_000, (1, 1))), Turn);
            if (_output.TakeSent<FetchFrame>().Count > 0)
                asks.Add(_now);

            Pass(TimeSpan.FromMilliseconds(100));
            if (_side.Exchange.NextDeadline <= _now)
                _side.Exchange.Advance(Turn);
            if (_output.TakeSent<FetchFrame>().Count > 0)
                asks.Add(_now);
        }

        // Thirty seconds have passed, so one per second would be thirty.
        Assert.InRange(asks.Count, 5, 12);
    }
}
