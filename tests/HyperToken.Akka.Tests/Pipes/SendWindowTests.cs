using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;
using Microsoft.Extensions.Time.Testing;

namespace HyperToken.Tests.Pipes;

/// <summary>A supernode's queue for a leaf, whose connection takes all bytes at once, as large buffers do.</summary>
public sealed class SendWindowTests
{
    private static readonly Contact Supernode = new(PeerId.Derive(1, 1));
    private static readonly Contact Leaf = new(PeerId.Derive(1, 2), mode: ContactMode.Leaf);
    private static readonly EncodedFrame Heartbeat = FrameCodec.Encode(new PongFrame(1));

    private readonly FakeTimeProvider _time = new();
    private readonly LinkQueue _queue;
    private readonly List<ulong> _marks = [];
    private Pacing? _pacing;

    public SendWindowTests()
    {
        _queue = new LinkQueue(HyperTokenSettings.Create(ConfigurationFactory.Empty).Link, _ => { })
        {
            Window = new SendWindow(salt: 0),
            Time = _time,
        };
        _queue.SetEnds(Supernode, Leaf);
    }

    [Fact]
    public void A_heartbeat_should_overtake_the_payloads_that_wait_for_the_window()
    {
        Assert.Equal(2, Send(payloads: 30));

        Assert.Equal(LinkQueue.AddResult.Wake, _queue.Add(Heartbeat));
        Assert.Equal([Heartbeat], _queue.Take().Frames);
    }

    [Fact]
    public void A_fast_link_should_soon_hold_nothing_back_and_get_few_marks()
    {
        for (var round = 0; round < 20; round++)
        {
            Send(payloads: round + 1);
            Answer(after: TimeSpan.FromMilliseconds(10));
        }

        Assert.Equal(60, Send(payloads: 60));
        Assert.InRange(_marks.Count, 1, 4);
    }

    [Fact]
    public void A_link_that_becomes_slow_should_hold_payloads_back_again()
    {
        Send(payloads: 2);
        Answer(after: TimeSpan.FromMilliseconds(10));
        Assert.Equal(16, Send(payloads: 16));

        Answer(after: TimeSpan.FromSeconds(10));

        Assert.Equal(1, Send(payloads: 30));
    }

    [Fact]
    public void What_waits_in_buffers_should_count_as_queued_unless_distance_explains_it()
    {
        var bytes = Send(payloads: 2) * Payload().Length;
        Assert.Equal(0, _queue.Sample(Leaf.Id)!.Value.QueuedBytes);

        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(new(Leaf.Id, SentBytes: 0, bytes, TimeSpan.FromSeconds(2)), _queue.Sample(Leaf.Id));
        Assert.Equal((bytes, 0), _queue.OwnPayloads);

        Answer(after: TimeSpan.Zero);
        Assert.Equal(new(Leaf.Id, bytes, QueuedBytes: 0), _queue.Sample(Leaf.Id));
        Assert.Equal((0, bytes), _queue.OwnPayloads);
    }

    [Fact]
    public void A_lost_answer_should_not_stop_the_link_and_a_foreign_one_should_confirm_nothing()
    {
        Send(payloads: 30);
        Assert.False(_queue.OnAnswered(_marks[^1] + 1));
        _marks.Clear();

        _time.Advance(TimeSpan.FromSeconds(5));
        _queue.Add(Heartbeat);
        Assert.Equal(0, Write());

        Assert.True(_queue.OnAnswered(Assert.Single(_marks)));
        Assert.NotEqual(0, Write());
    }

    [Fact]
    public void A_window_that_shrinks_below_the_bytes_behind_its_last_mark_should_get_another_mark()
    {
        Send(payloads: 2);
        Answer(after: TimeSpan.FromMilliseconds(10));
        Assert.Equal(9, Send(payloads: 9));
        _time.Advance(TimeSpan.FromSeconds(10));
        _queue.OnAnswered(_marks[^1]);
        _marks.Clear();

        Assert.Equal(LinkQueue.AddResult.Wake, _queue.Add(Payload()));
        Assert.Equal(0, Write());
        Assert.True(_queue.OnAnswered(Assert.Single(_marks)));
    }

    [Fact]
    public void A_payload_without_pacing_should_not_flush_the_backlog()
    {
        _queue.SetEnds(Supernode, Leaf.With(ContactMode.Server));
        _pacing = new Pacing(RoundTrip: TimeSpan.Zero, Delay: TimeSpan.FromSeconds(1), IsLight: false);
        Send(payloads: 30);

        _pacing = null;

        Assert.Equal(0, Send(payloads: 1));
    }

    [Fact]
    public void A_shorter_delay_should_shrink_the_window_of_a_leaf_before_any_answer()
    {
        Send(payloads: 2);
        Answer(after: TimeSpan.FromMilliseconds(10));

        _pacing = new Pacing(RoundTrip: TimeSpan.FromSeconds(1), Delay: TimeSpan.FromMilliseconds(100), IsLight: false);

        Assert.InRange(Send(payloads: 16), 1, 8);
    }

    [Fact]
    public void Delays_that_alternate_should_shrink_the_window_only_once()
    {
        var window = new SendWindow(salt: 0) { HasLeaf = true };
        var unpaced = Payload().Decoded;
        _pacing = new Pacing(RoundTrip: TimeSpan.FromSeconds(1), Delay: TimeSpan.FromMilliseconds(200), IsLight: false);
        var paced = Payload().Decoded;

        foreach (var frame in new[] { paced, unpaced, paced, unpaced, paced })
            window.OnQueued(frame, hasBacklog: false);

        Assert.Equal(SendWindow.InitialBytes / 2, window.Space);
    }

    [Fact]
    public void A_queue_should_spill_into_its_connection_before_it_drops_a_payload()
    {
        Send(payloads: 500);

        Assert.Equal(0, _queue.Dropped);
    }

    [Theory]
    [InlineData(100, 16 << 10, 500)]
    [InlineData(800, 1 << 10, 2000)]
    public void Beside_a_light_origin_a_queue_should_spill_only_when_it_is_nearly_full(int overHalf, int bytes, int tooMany)
    {
        _pacing = new Pacing(RoundTrip: TimeSpan.Zero, Delay: TimeSpan.FromMilliseconds(100), IsLight: false) { HasLightOrigin = true };
        Send(payloads: 10, bytes);

        Assert.Equal(0, Send(overHalf, bytes));

        Send(tooMany, bytes);
        Assert.Equal(0, _queue.Dropped);
    }

    [Fact]
    public void A_link_that_closes_should_hold_nothing_back()
    {
        var written = Send(payloads: 30);

        Assert.True(_queue.Complete(LinkCloseReason.Normal));

        Assert.Equal(30, written + Write());
    }

    [Fact]
    public void A_link_between_forwarding_peers_should_hold_nothing_back()
    {
        _queue.SetEnds(Supernode, Leaf.With(ContactMode.Server));

        Assert.Equal(30, Send(payloads: 30));
    }

    [Fact]
    public void On_full_lines_a_link_between_forwarding_peers_should_hold_back_all_but_light_payloads()
    {
        _queue.SetEnds(Supernode, Leaf.With(ContactMode.Server));
        _pacing = new Pacing(RoundTrip: TimeSpan.FromMilliseconds(10), Delay: TimeSpan.FromMilliseconds(200), IsLight: false);
        Assert.Equal(2, Send(payloads: 30));

        _pacing = _pacing with { IsLight = true };
        Assert.Equal(LinkQueue.AddResult.Wake, _queue.Add(Payload(bytes: 100)));
        Assert.Equal(1, Write());
    }

    private EncodedFrame Payload(int bytes = 16 << 10)
    {
        var body = new EnvelopeBody(Supernode.Id, 1, 1, 0, "line", new byte[bytes]);
        var header = new HopHeader(body.Id, BroadcastPlan.Supernode, TimeToLive: 0, Hops: 1);
        var frame = new BroadcastFrame(header, Envelope.Seal(body)) { Pacing = _pacing };
        return FrameCodec.Encode(frame) with { Decoded = frame };
    }

    /// <summary>Returns how many payloads were written.</summary>
    private int Send(int payloads, int bytes = 16 << 10) => Enumerable.Range(0, payloads).Sum(_ =>
    {
        _queue.Add(Payload(bytes));
        return Write();
    });

    private int Write()
    {
        var payloads = 0;
        LinkQueue.Batch batch;
        do
        {
            batch = _queue.Take();
            foreach (var bytes in batch.Frames)
            {
                FrameCodec.TryDecode(bytes, int.MaxValue, out var frame);
                payloads += frame is BroadcastFrame ? 1 : 0;
                if (frame is PingFrame ping)
                    _marks.Add(SendWindow.RequestOf(FrameCodec.Encode(new PongFrame(ping.Request)))!.Value);
            }
        }
        while (batch.CloseReason is null && _queue.TryStayAwake());

        return payloads;
    }

    private void Answer(TimeSpan after)
    {
        _time.Advance(after);
        _marks.ForEach(request => _queue.OnAnswered(request));
        _marks.Clear();
    }
}
