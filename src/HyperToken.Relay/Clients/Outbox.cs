using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>
/// The queue of WebSocket frames for one client. When it is full, it drops the oldest broadcasts. Clients share the bytes of a message
/// until they are copied into the write buffer.
/// </summary>
internal sealed class Outbox
{
    /// <summary>The approximate memory of a queued frame, apart from its content.</summary>
    private const int FrameCost = 64;

    private const int MinSharedBytes = 4 << 10;

    /// <summary>A queue that held more than this gives back its memory when it is empty.</summary>
    private const int TrimThreshold = 16;

    // With two queues, the oldest broadcast is found at once. The numbers of the frames keep the order between the queues.
    private readonly Queue<Frame> _broadcasts = new();
    private readonly Queue<Frame> _certain = new();
    private readonly int _maxBytes;
    private readonly ClientCounters _counters;
    private long _bytes;
    private long _number;

    /// <param name="maxBytes">
    /// The capacity. Each frame counts as its length plus 64 bytes. While the queue is less than half full, any frame fits.
    /// </param>
    /// <param name="counters">Counts the dropped broadcasts.</param>
    public Outbox(int maxBytes, ClientCounters counters)
    {
        _maxBytes = maxBytes;
        _counters = counters;
    }

    /// <summary>Writes the dequeued messages.</summary>
    public Framer Framer { get; } = new();

    public bool IsEmpty => Framer.RemainingBytes == 0 && _broadcasts.Count == 0 && _certain.Count == 0;

    /// <summary>The number of queued bytes, including the rest of the message that is being written.</summary>
    public long Bytes => _bytes + Framer.RemainingBytes;

    /// <summary>Whether a long message might not fit. The message that is being written takes no capacity.</summary>
    public bool IsOverHalfFull => _bytes > _maxBytes / 2;

    public long Dropped { get; private set; }

    /// <summary>Whether a frame of this length fits without dropping another.</summary>
    public bool HasCapacityFor(int length) => _bytes + Math.Min(length + FrameCost, _maxBytes / 2) <= _maxBytes;

    /// <summary>Adds a frame. If the queue is full, drops the oldest broadcasts, or the new broadcast if no older one is queued.</summary>
    /// <returns>False if the frame must not be dropped but does not fit, because the client is too slow.</returns>
    public bool TryAdd(ReadOnlyMemory<byte> content, Opcode opcode, Urgency urgency)
    {
        while (!HasCapacityFor(content.Length))
        {
            if (urgency == Urgency.Certain && _broadcasts.Count == 0)
                return false;

            _counters.Dropped++;
            Dropped++;
            if (!_broadcasts.TryDequeue(out var oldest))
                return true;

            _bytes -= oldest.Cost;
        }

        var frame = new Frame(content, _number++, opcode);
        _bytes += frame.Cost;
        (urgency == Urgency.Broadcast ? _broadcasts : _certain).Enqueue(frame);
        return true;
    }

    /// <summary>Dequeues the next item if it is a shared batch that is long enough to write without copying.</summary>
    public bool TryTakeShared(out ReadOnlyMemory<byte> bytes)
    {
        bytes = default;
        if (Framer.RemainingBytes > 0 || !_certain.TryPeek(out var next) || next.Opcode != Opcode.AlreadyFramed
            || next.Content.Length < MinSharedBytes || !IsCertainNext(next))
            return false;

        _certain.Dequeue();
        _bytes -= next.Cost;
        bytes = next.Content;
        return true;
    }

    /// <summary>Moves as many bytes into the buffer as it holds.</summary>
    /// <returns>The number of bytes.</returns>
    public int Take(Span<byte> buffer)
    {
        var free = buffer[Framer.Continue(buffer)..];
        while (Framer.CanBeginIn(free) && TryDequeue(out var frame))
        {
            _bytes -= frame.Cost;
            free = free[Framer.Begin(free, frame.Content, frame.Opcode)..];
        }

        Shrink(_certain);
        Shrink(_broadcasts);
        return buffer.Length - free.Length;
    }

    /// <summary>Drops all queued frames, except the rest of a partly written frame.</summary>
    public void Clear()
    {
        _broadcasts.Clear();
        _certain.Clear();
        Framer.DropLaterParts();
        _bytes = 0;
    }

    private static void Shrink(Queue<Frame> queue)
    {
        if (queue.Count == 0 && queue.Capacity > TrimThreshold)
            queue.TrimExcess();
    }

    private bool TryDequeue(out Frame frame)
    {
        return _certain.TryPeek(out var certain) && IsCertainNext(certain)
            ? _certain.TryDequeue(out frame)
            : _broadcasts.TryDequeue(out frame);
    }

    private bool IsCertainNext(in Frame certain) => !_broadcasts.TryPeek(out var broadcast) || certain.Number < broadcast.Number;

    private readonly record struct Frame(ReadOnlyMemory<byte> Content, long Number, Opcode Opcode)
    {
        public int Cost => Content.Length + FrameCost;
    }
}
