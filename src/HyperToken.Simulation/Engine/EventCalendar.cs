using System.Runtime.InteropServices;
using HyperToken.Overlay;

namespace HyperToken.Simulation.Engine;

/// <summary>
/// The events from the peers of one <c>Worker</c> to those of another, grouped by time window. The sending worker writes while it
/// processes a window. The receiver takes its events between two windows, when all workers are paused.
/// </summary>
internal sealed class EventCalendar
{
    // The number of upcoming windows in the ring buffer. Most frames arrive within these. Later events are mostly timers, and few.
    private const int RingSize = 4096;

    // The last chunk of each window. It leads to the earlier ones.
    private readonly EventChunk?[] _near = new EventChunk?[RingSize];
    private readonly Dictionary<long, EventChunk?> _far = [];
    private readonly ChunkPool _pool;
    private long _window;

    /// <summary>Creates an empty calendar.</summary>
    /// <param name="pool">The pool of the writing worker.</param>
    public EventCalendar(ChunkPool pool) => _pool = pool;

    /// <summary>Adds an event. Its window must be later than the last one taken.</summary>
    public void Add(long window, in SimulatedEvent item)
    {
        if (window - _window < RingSize)
            Append(ref _near[window % RingSize], item);
        else
            Append(ref CollectionsMarshal.GetValueRefOrAddDefault(_far, window, out _), item);
    }

    private void Append(ref EventChunk? last, in SimulatedEvent item)
    {
        if (last is null || last.IsFull)
            last = _pool.TakeAfter(last);

        last.Add(item);
    }

    /// <summary>Moves the events of a window to <paramref name="chunks"/>. Windows must be taken in order.</summary>
    public void Take(long window, List<EventChunk> chunks)
    {
        _window = window;
        _far.Remove(window, out var far);
        Collect(_near[window % RingSize], chunks);
        Collect(far, chunks);
        _near[window % RingSize] = null;
    }

    /// <summary>Returns all events that have not been taken.</summary>
    public IEnumerable<SimulatedEvent> Pending()
    {
        var chunks = new List<EventChunk>();
        foreach (var last in _near.Concat(_far.Values))
            Collect(last, chunks);

        return chunks.SelectMany(chunk => Enumerable.Range(0, chunk.Count).Select(index => chunk[index]));
    }

    private static void Collect(EventChunk? last, List<EventChunk> chunks)
    {
        for (var chunk = last; chunk is not null; chunk = chunk.Previous)
            chunks.Add(chunk);
    }
}

/// <summary>A buffer of events with a fixed capacity.</summary>
internal sealed class EventChunk
{
    /// <summary>The capacity of the largest chunks. Their arrays are small enough to stay off the large object heap.</summary>
    public const int MaxCapacity = 2048;

    private readonly SimulatedEvent[] _events;

    /// <param name="capacity">The number of events that fit, at most <see cref="MaxCapacity"/>.</param>
    public EventChunk(int capacity) => _events = new SimulatedEvent[capacity];

    public int Capacity => _events.Length;

    public int Count { get; private set; }

    /// <summary>The full chunk of the same window that came before this one, or null.</summary>
    public EventChunk? Previous { get; set; }

    public bool IsFull => Count == _events.Length;

    public ref readonly SimulatedEvent this[int index] => ref _events[index];

    public void Add(in SimulatedEvent item) => _events[Count++] = item;

    /// <summary>Empties the chunk for reuse and releases its frames.</summary>
    public void Clear()
    {
        Array.Clear(_events, 0, Count);
        Count = 0;
        Previous = null;
    }
}

/// <summary>
/// A worker's unused chunks. The first chunks of a window are small: thousands of later windows hold only a few timers each, and would
/// otherwise take more memory than all peers.
/// </summary>
internal sealed class ChunkPool
{
    private static readonly int[] Capacities = [16, 256, EventChunk.MaxCapacity];
    private readonly Stack<EventChunk>[] _free = [.. Capacities.Select(_ => new Stack<EventChunk>())];

    /// <summary>Returns an empty chunk to follow <paramref name="last"/>. Pass null for the first chunk of a window.</summary>
    public EventChunk TakeAfter(EventChunk? last)
    {
        var sizeClass = last is null ? 0 : Math.Min(SizeClassOf(last) + 1, Capacities.Length - 1);
        var chunk = _free[sizeClass].TryPop(out var free) ? free : new EventChunk(Capacities[sizeClass]);
        chunk.Previous = last;
        return chunk;
    }

    public void Return(EventChunk chunk)
    {
        chunk.Clear();
        _free[SizeClassOf(chunk)].Push(chunk);
    }

    private static int SizeClassOf(EventChunk chunk) => Array.IndexOf(Capacities, chunk.Capacity);
}

/// <summary>
/// Something that reaches a peer at a certain time. Events for the same peer and time are ordered by sender, then by sequence
/// number. The order therefore does not depend on which thread added them first.
/// </summary>
/// <param name="Time">The time of arrival.</param>
/// <param name="Receiver">The receiver's index.</param>
/// <param name="Sender">The sender's index, or <see cref="Simulator"/>.</param>
/// <param name="Sequence">The sender's own count of its events.</param>
/// <param name="Content">A frame, a link notice or a command. Null only wakes the peer for its timers.</param>
/// <param name="OpensLink">Whether this is the first frame on a link that the sender has just opened.</param>
/// <param name="SenderMode">What the sender was when it sent this.</param>
/// <param name="HasWaited">Whether the frame has already waited for the receiver's bandwidth or processing.</param>
internal readonly record struct SimulatedEvent(
    Instant Time, int Receiver, int Sender, uint Sequence, object? Content, bool OpensLink = false,
    SenderMode SenderMode = SenderMode.Server, bool HasWaited = false)
{
    /// <summary>The sender of events that the simulation itself schedules.</summary>
    public const int Simulator = -1;
}

/// <summary>Selects the contact record of an event's sender.</summary>
internal enum SenderMode : byte
{
    Server,
    Leaf,
    LeafWithoutAddress,
}
