using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer;

/// <summary>Direct messages wait their turn for a neighbour.</summary>
public sealed class WaitingSendsTests
{
    private const int Length = 30_000;
    private static readonly PeerId Self = Ids.At(1000);
    private static readonly Contact Slow = new(Ids.At(10));
    private static readonly Contact Other = new(Ids.At(20));
    private static readonly PeerSettings Settings = new();

    private readonly RecordingOutput _output = new();
    private readonly PeerNeighbours _neighbours = new(Tables.Snapshot(Self, [Slow, Other]));
    private readonly DirectRouter _router = new(Self, Settings, new SeenCache(Settings.Broadcast.SeenWindow, 10_000), new PeerCounters());
    private readonly Queue<RouteFrame> _onLine = [];
    private readonly List<SendOutcome> _outcomes = [];
    private ulong _sequence;
    private Instant _now;

    public WaitingSendsTests()
    {
        _neighbours.OnLinkOpened(Slow);
        _neighbours.OnLinkOpened(Other);
    }

    [Fact]
    public void A_line_that_needs_several_time_outs_for_them_should_deliver_all()
    {
        Send(Slow, count: 100);

        RunLine(timePerMessage: TimeSpan.FromMilliseconds(200), count: 100);

        Assert.Equal(Enumerable.Repeat(SendOutcome.Delivered, 100), _outcomes);
    }

    [Fact]
    public void Those_that_would_wait_too_long_should_be_busy_and_never_be_sent()
    {
        Send(Slow, count: 400);

        var carried = RunLine(timePerMessage: TimeSpan.FromMilliseconds(200), count: 400);

        Assert.InRange(carried, 100, 200);
        Assert.Equal(carried, _outcomes.Count(outcome => outcome == SendOutcome.Delivered));
        Assert.Equal(400 - carried, _outcomes.Count(outcome => outcome == SendOutcome.Busy));
        Assert.Equal((0, 0, Instant.Never), (_router.Count, _router.OwnWaiting, _router.NextDeadline));
    }

    [Fact]
    public void A_silent_neighbour_should_hold_up_no_other_and_get_only_one_window()
    {
        Send(Slow, count: 3_000);
        var sent = _output.TakeSent<RouteFrame>().Count;
        Send(Other, count: 1);
        Assert.Single(_output.TakeSent<RouteFrame>());

        _router.Advance(_neighbours, _now + Settings.RouteTimeout, _output);

        var outcomes = _output.Take<SendCompleted>();
        Assert.InRange(sent, 1, 10);
        Assert.Equal(3_000 - sent, outcomes.Count(completed => completed.Outcome == SendOutcome.Busy));
        Assert.Empty(_output.Sent);
    }

    private void Send(Contact to, int count)
    {
        for (var i = 0; i < count; i++)
            _router.Send(new EnvelopeBody(Self, 1, ++_sequence, 0, "note", new byte[Length], to.Id), _neighbours, _now, _output);
    }

    /// <summary>Returns how many messages the line has carried when that many calls have ended.</summary>
    private int RunLine(TimeSpan timePerMessage, int count)
    {
        var carried = 0;
        while (_outcomes.Count < count)
        {
            _output.TakeSent<RouteFrame>().ForEach(sent => _onLine.Enqueue(sent.Frame));
            _now += timePerMessage;
            if (_onLine.TryDequeue(out var frame))
            {
                carried++;
                _router.Receive(Slow, new RouteResultFrame(frame.Id, RouteOutcome.Delivered), _neighbours, _now, _output);
            }

            _router.Advance(_neighbours, _now, _output);
            _outcomes.AddRange(_output.Take<SendCompleted>().Select(completed => completed.Outcome));
        }

        return carried;
    }
}
