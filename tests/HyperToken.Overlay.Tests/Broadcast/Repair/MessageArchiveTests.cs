using FsCheck.Xunit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

public sealed class MessageArchiveTests
{
    private const int KeptBytes = 5 << 20;

    private readonly MessageMemory _memory = NewMemory();

    [Property(Replay = FixedSeed.Replay, MaxTest = 10)]
    public void A_message_should_keep_its_bytes_when_the_blocks_are_used_again(ulong seed)
    {
        var (random, memory) = (new RandomSource(seed), NewMemory());
        var handedOut = new List<(Envelope Envelope, int Number)>();
        var now = Instant.Zero;
        for (var number = 1; number <= 1_000; number++)
        {
            now += random.Next(400) == 0 ? TimeSpan.FromSeconds(100) : TimeSpan.FromMilliseconds(1);
            Keep(memory, number, random.Next(70_000), now);
            if (random.Next(20) == 0 && memory.Window[random.Next(memory.Window.Count)] is var held)
                handedOut.Add((held.Envelope, (int)held.Sequence));
        }

        handedOut.AddRange(
            Enumerable.Range(0, memory.Window.Count).Select(i => (memory.Window[i].Envelope, (int)memory.Window[i].Sequence)));
        Assert.All(handedOut, each => AssertIsMessage(each.Number, each.Envelope));
    }

    [Fact]
    public void A_message_that_is_still_being_forwarded_should_keep_its_bytes_when_it_leaves_the_memory()
    {
        var first = Keep(_memory, 1, 20_000, Instant.Zero);
        first.ForwardingState = new object();
        for (var number = 2; number <= 1_000; number++)
            Keep(_memory, number, 20_000, Instant.Zero);

        Assert.Null(_memory.Find(first.Id));
        AssertIsMessage(1, first.Envelope);
    }

    [Theory]
    [InlineData(200, false)]
    [InlineData(1_000, true)]
    public void Only_a_busy_peer_should_archive_its_latest_message(int earlier, bool isArchived)
    {
        var memory = new MessageMemory(new RepairSettings());
        memory.UseArchive();
        for (var number = 1; number <= earlier; number++)
            Keep(memory, number, 20_000, Instant.Zero);

        var latest = EnvelopeOf(earlier + 1, 20_000);
        var kept = Keep(memory, latest, Instant.Zero).Envelope;

        Assert.Equal(isArchived, kept != latest);
        AssertIsMessage(earlier + 1, kept);
    }

    [Theory]
    [InlineData(true, 20_000)]
    [InlineData(false, 100_000)]
    public void An_own_message_that_stays_outside_the_archive_should_not_be_kept_twice(bool hasLog, int bytes)
    {
        _memory.NewForLog = hasLog ? [] : null;
        var published = Envelope.Seal(EnvelopeOf(1, bytes).OpenAll()[0]);
        var own = Keep(_memory, published, Instant.Zero);
        for (var number = 2; number * bytes < 4 << 20; number++)
            Keep(_memory, number, bytes, Instant.Zero);

        Assert.True(own.Envelope.OpenAll()[0].Payload.Span.Overlaps(published.Bytes.Span));
    }

    [Fact]
    public void A_full_memory_should_need_no_new_blocks()
    {
        var envelopes = Enumerable.Range(1, 2_000).Select(number => EnvelopeOf(number, 20_000)).ToArray();
        Array.ForEach(envelopes[..1_000], envelope => Keep(_memory, envelope, Instant.Zero));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Array.ForEach(envelopes[1_000..], envelope => Keep(_memory, envelope, Instant.Zero));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 << 20);
    }

    [Fact]
    public void A_busy_peer_whose_acknowledgements_come_in_bursts_should_need_no_new_blocks()
    {
        var memory = new MessageMemory(new RepairSettings { MaxBytes = 24 << 20 });
        memory.UseArchive();
        var envelopes = Enumerable.Range(1, 2_000).Select(number => EnvelopeOf(number, 40_000)).ToArray();
        KeepInBursts(envelopes[..1_000]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        KeepInBursts(envelopes[1_000..]);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 << 20);

        void KeepInBursts(Envelope[] all)
        {
            foreach (var burst in all.Chunk(50))
            {
                memory.TryHold(burst[0], burst[0].OpenAll(), Instant.Zero, out var unacknowledged);
                unacknowledged!.ForwardingState = new object();
                Array.ForEach(burst[1..], envelope => Keep(memory, envelope, Instant.Zero));
                unacknowledged.ForwardingState = null;
            }
        }
    }

    private static MessageMemory NewMemory()
    {
        var memory = new MessageMemory(new RepairSettings { MaxBytes = KeptBytes });
        memory.UseArchive();
        return memory;
    }

    private static Envelope EnvelopeOf(int number, int bytes) => Envelope.FromWire(EnvelopeCodec.Encode(
        new EnvelopeBody(PeerId.Derive(1, 1), 1, (ulong)number, 0, "line", Enumerable.Repeat((byte)number, bytes).ToArray())));

    private static HeldMessage Keep(MessageMemory memory, int number, int bytes, Instant now) =>
        Keep(memory, EnvelopeOf(number, bytes), now);

    private static HeldMessage Keep(MessageMemory memory, Envelope envelope, Instant now)
    {
        memory.TryHold(envelope, envelope.OpenAll(), now, out var held);
        memory.Archive();
        return held!;
    }

    private static void AssertIsMessage(int number, Envelope envelope)
    {
        var message = Assert.Single(Envelope.FromWire(envelope.Bytes).OpenAll());
        Assert.Equal((ulong)number, message.Sequence);
        Assert.False(message.Payload.Span.ContainsAnyExcept((byte)number));
    }
}
