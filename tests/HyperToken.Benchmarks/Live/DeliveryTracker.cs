using System.Buffers.Binary;
using HyperToken.Overlay.Broadcast;
using HyperToken.Runtime;

namespace HyperToken.Benchmarks.Live;

/// <summary>Counts the deliveries of each message across all peers. A message carries the index of its slot in its payload.</summary>
internal sealed class DeliveryTracker(int slots, int receivers) : IPeerObserver
{
    private readonly Slot[] _slots = [.. Enumerable.Range(0, slots).Select(_ => new Slot())];
    private long _delivered;
    private long _payloads;

    /// <summary>Deliveries so far.</summary>
    public long Delivered => Volatile.Read(ref _delivered);

    /// <summary>Payload frames received so far, copies included.</summary>
    public long Payloads => Volatile.Read(ref _payloads);

    /// <summary>Assigns a message to a slot. The task completes when every receiver has the message.</summary>
    public Task Expect(int slot, Span<byte> payload)
    {
        var turn = _slots[slot].Begin(receivers);
        BinaryPrimitives.WriteInt32LittleEndian(payload, slot);
        BinaryPrimitives.WriteInt32LittleEndian(payload[4..], turn.Number);
        return turn.Complete;
    }

    void IPeerObserver.Delivered(EnvelopeBody body, int hops)
    {
        Interlocked.Increment(ref _delivered);
        var payload = body.Payload.Span;
        _slots[BinaryPrimitives.ReadInt32LittleEndian(payload)].Delivered(BinaryPrimitives.ReadInt32LittleEndian(payload[4..]));
    }

    public void PayloadSent(MessageId id)
    {
    }

    public void PayloadReceived(MessageId id, bool duplicate) => Interlocked.Increment(ref _payloads);

    public void PayloadLost(MessageId id)
    {
    }

    /// <summary>One message in flight.</summary>
    private sealed class Slot
    {
        private TaskCompletionSource _complete = new();
        private int _number;
        private int _missing;

        public (int Number, Task Complete) Begin(int receivers)
        {
            _complete = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref _missing, receivers);
            return (Interlocked.Increment(ref _number), _complete.Task);
        }

        public void Delivered(int number)
        {
            // A delivery that arrives after its message timed out must not count for the next message.
            if (Volatile.Read(ref _number) == number && Interlocked.Decrement(ref _missing) == 0)
                _complete.TrySetResult();
        }
    }
}
