using HyperToken.Relay.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Tests.Clients;

public sealed class OutboxTests
{
    private readonly ClientCounters _counters = new();

    [Theory]
    [InlineData(0, new byte[] { 0x82, 0 })]
    [InlineData(125, new byte[] { 0x82, 125 })]
    [InlineData(126, new byte[] { 0x82, 126, 0, 126 })]
    [InlineData(65_535, new byte[] { 0x82, 126, 0xff, 0xff })]
    [InlineData(65_536, new byte[] { 0x82, 127, 0, 0, 0, 0, 0, 1, 0, 0 })]
    public void A_frame_should_have_the_shortest_head(int length, byte[] head)
    {
        var outbox = new Outbox(1 << 20, _counters);
        outbox.TryAdd(new byte[length], Opcode.Binary, Urgency.Certain);
        Assert.Equal([.. head, .. new byte[length]], TakeAll(outbox, pieces: 100_000));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(11)]
    [InlineData(64)]
    [InlineData(100_000)]
    public void Frames_should_stay_in_order_whatever_the_buffer_size(int pieces)
    {
        var outbox = new Outbox(1 << 20, _counters);
        var expected = new List<byte>();
        for (byte i = 1; i < 100; i++)
        {
            var content = Enumerable.Repeat(i, i).ToArray();
            outbox.TryAdd(content, Opcode.Text, i % 3 == 0 ? Urgency.Certain : Urgency.Broadcast);
            expected.AddRange([0x81, i, .. content]);
        }

        Assert.Equal(expected, TakeAll(outbox, pieces));
        Assert.True(outbox.IsEmpty);
    }

    [Fact]
    public void A_full_outbox_should_evict_the_oldest_broadcasts_and_keep_undroppable_frames()
    {
        var outbox = new Outbox(3 * 65, _counters);
        Assert.True(outbox.TryAdd(new byte[] { 1 }, Opcode.Text, Urgency.Certain));
        Assert.True(outbox.TryAdd(new byte[] { 2 }, Opcode.Text, Urgency.Broadcast));
        Assert.True(outbox.TryAdd(new byte[] { 3 }, Opcode.Text, Urgency.Broadcast));
        Assert.True(outbox.TryAdd(new byte[] { 4 }, Opcode.Text, Urgency.Broadcast));
        Assert.True(outbox.TryAdd(new byte[] { 5 }, Opcode.Text, Urgency.Certain));
        Assert.Equal(2, _counters.Dropped);
        Assert.Equal([0x81, 1, 1, 0x81, 1, 4, 0x81, 1, 5], TakeAll(outbox, pieces: 100));
    }

    [Fact]
    public void An_outbox_full_of_undroppable_frames_should_drop_a_broadcast_and_reject_other_frames()
    {
        var outbox = new Outbox(2 * 65, _counters);
        Assert.True(outbox.TryAdd(new byte[] { 1 }, Opcode.Text, Urgency.Certain));
        Assert.True(outbox.TryAdd(new byte[] { 2 }, Opcode.Text, Urgency.Certain));
        Assert.True(outbox.TryAdd(new byte[] { 3 }, Opcode.Text, Urgency.Broadcast));
        Assert.False(outbox.TryAdd(new byte[] { 4 }, Opcode.Text, Urgency.Certain));
        Assert.Equal(1, _counters.Dropped);
        Assert.Equal([0x81, 1, 1, 0x81, 1, 2], TakeAll(outbox, pieces: 100));
    }

    [Fact]
    public void A_frame_longer_than_the_queue_should_find_room_while_little_waits()
    {
        var outbox = new Outbox(1000, _counters);
        Assert.True(outbox.TryAdd(new byte[1], Opcode.Text, Urgency.Certain));
        Assert.True(outbox.TryAdd(new byte[10_000], Opcode.Text, Urgency.Broadcast));
        Assert.Equal(0, _counters.Dropped);
        Assert.False(outbox.TryAdd(new byte[10_000], Opcode.Text, Urgency.Certain) && _counters.Dropped == 0);
    }

    private static List<byte> TakeAll(Outbox outbox, int pieces)
    {
        var all = new List<byte>();
        var buffer = new byte[pieces];
        while (outbox.Take(buffer) is > 0 and var length)
            all.AddRange(buffer[..length]);

        return all;
    }
}
