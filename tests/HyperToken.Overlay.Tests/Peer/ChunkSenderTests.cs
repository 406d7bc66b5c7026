using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer;

/// <summary>Peer 0 knows peer 1, which takes chunks, and peer 2, which does not.</summary>
public sealed class ChunkSenderTests
{
    private const int Length = 4_000_000;

    private static readonly PeerSettings Settings = new()
    {
        Broadcast = new BroadcastSettings { MaxPayloadBytes = Length, Repair = new RepairSettings { MaxBytes = 5 * Length } },
    };

    private static readonly Contact Target = Ids.Peer(1);
    private readonly RecordingOutput _output = new();
    private PeerComponent _peer = new(Ids.Peer(0), Settings, incarnation: 5, new RandomSource(1));
    private Instant _now = new(1_000_000);

    public ChunkSenderTests() => _peer.Handle(new SnapshotPublished(Tables.Snapshot(Ids.Of(0), Target)), _now, _output);

    [Fact]
    public void Small_messages_should_go_whole()
    {
        var id = Send(Target, 32 << 10);
        Assert.Equal(id, Assert.Single(Sent()).Id);
        Answer(id, RouteOutcome.Delivered);
        Assert.Equal(new SendCompleted(id, SendOutcome.Delivered), Assert.Single(_output.Signals));
    }

    [Fact]
    public void More_chunks_should_be_under_way_the_more_arrive_but_never_too_many()
    {
        Send(Target, Length);
        var first = Sent();
        Assert.InRange(first.Count, 2, 16);
        foreach (var chunk in first)
            Answer(chunk.Id, RouteOutcome.Delivered);

        Assert.InRange(Sent().Count, first.Count + 1, 2 * first.Count);
        Assert.InRange(_peer.Features.DirectRouter.Count, first.Count + 1, 2 * first.Count);

        for (var i = 0; i < 20; i++)
            Send(Target, Length);

        Assert.InRange(_peer.Features.DirectRouter.Count, 2 * first.Count, 64);
    }

    [Fact]
    public void The_application_should_hear_of_the_message_once_and_of_no_chunk()
    {
        var id = Send(Target, Length);
        while (Sent() is { Count: > 0 } chunks)
        {
            Assert.DoesNotContain(id, chunks.Select(chunk => chunk.Id));
            foreach (var chunk in chunks)
                Answer(chunk.Id, RouteOutcome.Delivered);
        }

        Assert.Equal([new SendCompleted(id, SendOutcome.Delivered)], _output.Take<SendCompleted>());
        Assert.Equal(0, _peer.Features.DirectRouter.Count);
    }

    [Fact]
    public void A_chunk_without_route_should_be_tried_again_a_few_times_with_pauses()
    {
        var id = Send(Target, Length);
        var attempts = 0;
        while (_output.Take<SendCompleted>() is not [{ } completed])
        {
            attempts++;
            foreach (var chunk in Sent())
                Answer(chunk.Id, RouteOutcome.NoRoute);

            Assert.Empty(Sent());
            Pass(TimeSpan.FromSeconds(1));
            Assert.InRange(attempts, 1, LargeMessage.MaxFailures);
        }

        Assert.Equal(LargeMessage.MaxFailures, attempts);
        Assert.Equal(0, _peer.Features.DirectRouter.Count);
    }

    [Fact]
    public void A_silent_target_should_end_the_message_and_hold_up_no_other()
    {
        var silent = Send(Target, Length);
        Sent();
        _peer.Handle(new SnapshotPublished(Tables.Snapshot(Ids.Of(0), Target, Ids.Peer(3))), _now, _output);
        var other = Send(Ids.Peer(3), Length);
        while (Sent().FindAll(chunk => chunk.Target == Ids.Of(3)) is { Count: > 0 } chunks)
            chunks.ForEach(chunk => Answer(chunk.Id, RouteOutcome.Delivered, Ids.Peer(3)));

        Assert.Equal([new SendCompleted(other, SendOutcome.Delivered)], _output.Take<SendCompleted>());
        Pass(LargeMessage.MaxFailures * Settings.RouteTimeout);
        Assert.Equal([new SendCompleted(silent, SendOutcome.TimedOut)], _output.Take<SendCompleted>());
    }

    [Fact]
    public void A_target_should_get_no_more_messages_at_once_than_it_can_reassemble()
    {
        var ids = Enumerable.Range(0, 5).Select(_ => Send(Target, Length)).ToArray();
        var begun = new HashSet<ulong>();
        while (Sent() is { Count: > 0 } chunks)
        {
            begun.UnionWith(chunks.Select(NumberOf));
            chunks.ForEach(chunk => Answer(chunk.Id, RouteOutcome.Delivered));
            Assert.InRange(begun.Count - _output.Signals.OfType<SendCompleted>().Count(), 0, 2);
        }

        Assert.Equal(ids.ToHashSet(), _output.Take<SendCompleted>().Select(completed => completed.Id).ToHashSet());
    }

    [Fact]
    public void Too_many_large_messages_should_be_refused_as_busy()
    {
        for (var i = 0; i < 128; i++)
            Send(Target, 40_000);

        Assert.Empty(_output.Take<SendCompleted>());
        Assert.Equal(new SendCompleted(Send(Target, 40_000), SendOutcome.Busy), Assert.Single(_output.Take<SendCompleted>()));
    }

    [Fact]
    public void A_large_message_to_nobody_should_fail_no_later_than_a_small_one()
    {
        var network = new VirtualNetwork(new PeerSettings { Strategy = RoutingStrategy.Supernode });
        network.JoinAll(10, every: TimeSpan.FromSeconds(5));
        network.RunFor(TimeSpan.FromSeconds(30));

        Assert.InRange(TimeToFail(2 << 20), TimeSpan.Zero, TimeToFail(1));

        TimeSpan TimeToFail(int length)
        {
            var began = network.Now;
            var sender = network.Nodes[^1];
            SendOutcome? outcome = null;
            sender.Signalled = signal => outcome = (signal as SendCompleted)?.Outcome ?? outcome;
            sender.Do(peer => peer.Send(PeerId.Derive(99, (ulong)length), "film", new byte[length], network.Now));
            network.RunUntil(() => outcome is not null);
            Assert.Equal(SendOutcome.NoRoute, outcome);
            return network.Now - began;
        }
    }

    [Fact]
    public void A_message_to_oneself_should_have_no_route() =>
        Assert.Equal(new SendCompleted(Send(Ids.Peer(0), Length), SendOutcome.NoRoute), Assert.Single(_output.Take<SendCompleted>()));

    [Fact]
    public void Messages_whose_chunks_are_refused_at_once_should_pause_between_attempts_and_end_once()
    {
        _peer = new PeerComponent(
            Ids.Peer(0), Settings with { MaxRoutes = 1, RouteTimeout = TimeSpan.FromMinutes(1) }, 5, new RandomSource(1));
        _peer.Handle(new SnapshotPublished(Tables.Snapshot(Ids.Of(0), Target)), _now, _output);
        var small = Send(Target, 1);
        var large = Enumerable.Range(0, 128).Select(_ => Send(Target, 40_000)).ToArray();

        Pass(TimeSpan.FromSeconds(LargeMessage.MaxFailures - 2));
        Assert.Empty(_output.Take<SendCompleted>());
        Pass(TimeSpan.FromSeconds(1));
        Assert.Equal(large.Select(id => new SendCompleted(id, SendOutcome.Busy)), _output.Take<SendCompleted>());
        Assert.Equal(small, Assert.Single(Sent()).Id);
    }

    private MessageId Send(Contact target, int length) => _peer.Send(target.Id, "film", new byte[length], _now, _output);

    /// <summary>Returns the number of the message that a chunk belongs to.</summary>
    private static ulong NumberOf(RouteFrame chunk) => chunk.Envelope.TryOpen(out var body) ? body.Chunk!.MessageSequence : 0;

    private List<RouteFrame> Sent() => [.. _output.TakeSent<RouteFrame>().Select(sent => sent.Frame)];

    private void Answer(MessageId id, RouteOutcome outcome, Contact? from = null) =>
        _peer.Receive(from ?? Target, new RouteResultFrame(id, outcome), _now, _output);

    private void Pass(TimeSpan span)
    {
        var end = _now + span;
        while (_peer.NextDeadline is var due && due <= end)
        {
            _now = due;
            _peer.Advance(_now, _output);
        }

        _now = end;
    }
}
