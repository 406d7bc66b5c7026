using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

public sealed class LossDetectorTests : RepairTestKit
{
    private static readonly PeerId Publisher = Ids.Of(7);
    private Side _side = new();

    public LossDetectorTests() => _side.Memory.Begin(At(900));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_peer_that_is_too_slow_should_count_exactly_what_it_has_missed(ulong seed)
    {
        var network = new VirtualNetwork(seed: seed);
        network.JoinAll(6, TimeSpan.FromMilliseconds(20));
        var (slow, freeAt) = (network.Nodes[5], Instant.Zero);
        slow.Drops = frame =>
        {
            var isBusy = network.Now < freeAt;
            if (frame is BroadcastFrame && !isBusy)
                freeAt = network.Now + TimeSpan.FromSeconds(5);

            return frame is BroadcastFrame && isBusy;
        };

        Publish(network, count: 100, _ => 10);
        network.RunFor(TimeSpan.FromMinutes(6));

        Assert.InRange(slow.Delivered.Count, 1, 70);
        Assert.Equal([0, 0, 0, 0, 0, 100 - slow.Delivered.Count], network.Nodes.Select(node => node.Counters.Missed));
    }

    [Fact]
    public void Repaired_losses_parity_chunks_and_late_joiners_should_raise_no_alarm()
    {
        var network = new VirtualNetwork();
        network.JoinAll(6, TimeSpan.FromMilliseconds(20));
        network.LossPercent = 10;
        network.After(TimeSpan.FromSeconds(15), () => network.Add().Do(peer => peer.Join([network.Nodes[0].Contact], network.Now)));

        Publish(network, count: 30, number => number % 5 == 0 ? 200_000 : 10);
        network.RunFor(TimeSpan.FromMinutes(6));

        Assert.InRange(network.Nodes[^1].Delivered.Count, 1, 20);
        Assert.All(network.Nodes, node => Assert.False(node.Has<BroadcastsLost>()));
    }

    [Fact]
    public void Gaps_should_be_reported_once_they_have_expired_although_the_publisher_is_silent()
    {
        Receive(3, 6, 9, 7);

        Assert.Empty(LostWithin(119));
        Assert.Equal([new(Publisher, 4, 8, 3)], LostWithin(10));
        Assert.Equal(Instant.Never, _side.Memory.Losses!.NextDeadline);
    }

    [Fact]
    public void A_filled_gap_should_leave_nothing_behind()
    {
        Receive(1, 3, 2);

        Assert.Empty(LostWithin(10));
        Assert.Null(_side.Memory.Losses);
    }

    [Fact]
    public void A_lost_tail_should_need_two_witnesses_and_be_reported_once()
    {
        Receive(1);
        _side.Exchange.OnDigest(Other, Digest(Offer(7, 5000, (2, 1000)), Offer(8, 5000, (1, 9))), Turn);
        _side.Exchange.OnDigest(Others[1], Digest(Offer(7, 5000, (2, 4))), Turn);
        Assert.Equal([new(Publisher, 2, 4, 3)], LostWithin(130));

        Receive(6);
        Assert.Equal([new(Publisher, 5, 5, 1)], LostWithin(130));
    }

    [Fact]
    public void A_gap_after_a_message_from_before_the_start_should_be_no_loss()
    {
        var old = Message(7, 1);
        _side.Memory.TryHold(old, old.OpenAll(), _now, out _, toldAge: TimeSpan.FromSeconds(110));
        Receive(50);

        Assert.Empty(LostWithin(300));
    }

    [Fact]
    public void Gaps_that_the_memory_forgets_should_be_reported()
    {
        _side = new Side(new RepairSettings { MaxStreamGaps = 1 });
        _side.Memory.Begin(_now);
        Receive(1, 3, 5);
        Assert.Equal([new(Publisher, 2, 2, 1)], LostWithin(10));

        Pass(TimeSpan.FromSeconds(250));
        Receive(6);
        Assert.Equal([new(Publisher, 4, 4, 1)], LostWithin(10));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_large_message_should_be_reported_only_after_its_chunks_have_stopped(bool isOvertaken)
    {
        Receive(isOvertaken ? [1, 3] : []);
        foreach (var chunk in Chunk.Split(new EnvelopeBody(Publisher, 1, 2, 0, "file", new byte[200_000]), 1)[..3])
        {
            Hold(_side, Envelope.Seal(chunk));
            _side.Partial.Add(chunk, _now, _output);
            Assert.Empty(LostWithin(60));
        }

        Assert.Equal([new(Publisher, 2, 2, 1)], LostWithin(400));
    }

    [Theory]
    [InlineData(new[] { 0, 1 }, true)]
    [InlineData(new[] { 2, 3 }, true)]
    [InlineData(new[] { 3, 5 }, true)]
    [InlineData(new[] { 4, 5 }, false)]
    public void A_new_peer_should_report_a_large_message_unless_it_lacks_only_the_beginning(int[] arrived, bool isReported)
    {
        _side = new Side();
        _side.Memory.Begin(_now);
        var chunks = Chunk.Split(new EnvelopeBody(Publisher, 1, 2, 0, "file", new byte[6 * Chunk.MaxBytes]), 1);
        foreach (var index in arrived)
        {
            Hold(_side, Envelope.Seal(chunks[index]));
            _side.Partial.Add(chunks[index], _now, _output);
        }

        Assert.Equal(isReported ? [new(Publisher, 2, 2, 1)] : [], LostWithin(400));
    }

    private static void Publish(VirtualNetwork network, int count, Func<int, int> lengthOf)
    {
        for (var number = 0; number < count; number++)
        {
            network.Nodes[number % 2].Do(peer => peer.Broadcast("line", new byte[lengthOf(number)], network.Now));
            network.RunFor(TimeSpan.FromSeconds(1));
        }
    }

    private void Receive(params int[] numbers) => Array.ForEach(numbers, number => Hold(_side, Message(7, number)));

    private List<BroadcastsLost> LostWithin(int seconds)
    {
        _output.Signals.Clear();
        for (var second = 0; second < seconds; second++)
        {
            Pass(TimeSpan.FromSeconds(1));
            _side.Partial.Advance(Turn);
            _side.Memory.Losses?.Advance(Turn);
        }

        return [.. _output.Signals.OfType<BroadcastsLost>()];
    }
}
