using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// The payloads that wait for one link. Each <em>flow</em> keeps its order, and all flows get the same share of the link's bytes, by
/// self-clocked fair queueing (Golestani 1994). So a short message of a quiet origin passes the backlog of a busy one.
/// </summary>
internal sealed class FairQueue
{
    private readonly Dictionary<FlowKey, Flow> _flows = [];

    /// <summary>The flows, by the virtual time at which their first frame would be sent if they shared the link byte by byte.</summary>
    private readonly PriorityQueue<Flow, (long FinishBytes, long Order)> _turns = new();

    private long _virtualBytes;
    private long _order;

    /// <summary>A link that keeps up has one flow at a time, which is empty again after every write.</summary>
    private Flow? _spare;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Whether the next frame is that of a light origin.</summary>
    public bool IsNextLight => _turns.TryPeek(out var flow, out _) && flow.Frames.Peek().Decoded?.Payload is { Pacing.IsLight: true };

    public void Add(in EncodedFrame frame)
    {
        var key = new FlowKey(frame.Envelope?.KnownStream ?? default, SendQueuePolicy.IsLarge(frame));
        if (!_flows.TryGetValue(key, out var flow))
        {
            flow = _spare ?? new Flow();
            _spare = null;
            flow.Key = key;
            _flows.Add(key, flow);
            _turns.Enqueue(flow, (_virtualBytes + frame.Length, _order++));
        }

        flow.Frames.Enqueue(frame);
        flow.Bytes += frame.Length;
        Bytes += frame.Length;
        Count++;
    }

    /// <summary>Removes the frame whose turn it is. The queue must not be empty.</summary>
    public EncodedFrame TakeNext()
    {
        _turns.TryDequeue(out var flow, out var turn);
        _virtualBytes = turn.FinishBytes;
        var frame = TakeOldest(flow!);
        if (flow!.Frames.TryPeek(out var next))
            _turns.Enqueue(flow, (_virtualBytes + next.Length, _order++));

        return frame;
    }

    /// <summary>Removes the oldest frame of the flow with the most bytes, which has filled the queue. It must not be empty.</summary>
    public EncodedFrame Evict()
    {
        var longest = _flows.Values.MaxBy(flow => flow.Bytes)!;
        if (longest.Frames.Count == 1)
            _turns.Remove(longest, out _, out _);

        return TakeOldest(longest);
    }

    private EncodedFrame TakeOldest(Flow flow)
    {
        var frame = flow.Frames.Dequeue();
        flow.Bytes -= frame.Length;
        Bytes -= frame.Length;
        Count--;
        if (flow.Frames.Count == 0)
        {
            _flows.Remove(flow.Key);
            _spare = flow;
        }

        return frame;
    }

    /// <summary>An origin has two flows, so that its short messages pass its own chunks too.</summary>
    private readonly record struct FlowKey(StreamId Stream, bool IsLarge);

    private sealed class Flow
    {
        public FlowKey Key { get; set; }

        public Queue<EncodedFrame> Frames { get; } = new();

        public long Bytes { get; set; }
    }
}
