using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Tests.Log;

public sealed class DurableMemoryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_few_entries_that_outlive_many_should_keep_their_bytes(int seed)
    {
        var (random, memory, stream) = (new Random(seed), new DurableMemory(), default(StreamId));
        var (recent, kept) = (new Queue<LogEntry>(), new List<(LogEntry Written, LogEntry ReadAtOnce)>());
        for (var number = 1UL; number <= 10_000; number++)
        {
            var bytes = new byte[random.Next(1, number % 500 == 0 ? 200_000 : 8000)];
            random.NextBytes(bytes.AsSpan(0, bytes.Length / seed));
            var entry = new LogEntry(stream, number, number, Instant.Zero, bytes, IsChunked: false);
            LogEntry[] removed = recent.Count > 2000 ? [recent.Dequeue()] : [];
            memory.Write(new DurableBatch([entry], removed, new Dictionary<StreamId, byte[]?> { [stream] = [] }), Instant.Zero);
            if (number % 50 == 0)
                kept.Add((entry, memory.Read(stream, number, bytes: 1)[0]));
            else
                recent.Enqueue(entry);
        }

        Assert.All(kept, each => Assert.Equal(each.Written.Bytes, each.ReadAtOnce.Bytes));
        Assert.All(kept, each => Assert.Equal(each.Written.Bytes, memory.Read(stream, each.Written.First, bytes: 1)[0].Bytes));
    }
}
