using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Tests.Log;

public sealed class LogFeedTests
{
    [Fact]
    public void A_log_that_starts_should_get_archived_messages_that_leave_the_memory_before_it_reads_them()
    {
        var memory = new MessageMemory(new RepairSettings { MaxBytes = 5 << 20 });
        memory.UseArchive();
        for (byte number = 1; number <= 200; number++)
        {
            var body = new EnvelopeBody(PeerId.Derive(1, 1), 1, number, 0, "line", Enumerable.Repeat(number, 20_000).ToArray());
            var envelope = Envelope.FromWire(EnvelopeCodec.Encode(body));
            memory.TryHold(envelope, envelope.OpenAll(), Instant.Zero, out _);
            memory.Archive();
        }

        var feed = new LogFeed(memory, Instant.Zero, TimeSpan.Zero);
        memory.Expire(Instant.Zero + memory.Keeps);

        var first = Assert.Single(Envelope.FromWire(feed.Take().Envelopes[0].Entry.Envelopes().Single().Bytes).OpenAll());
        Assert.Equal(1UL, first.Sequence);
        Assert.False(first.Payload.Span.ContainsAnyExcept((byte)1));
    }
}
