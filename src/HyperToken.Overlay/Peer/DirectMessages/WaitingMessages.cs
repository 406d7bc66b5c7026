using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The direct messages that a peer holds back, in the order of their arrival for each origin. One origin may use half of the limits. A
/// longer message may wait alone.
/// </summary>
internal sealed class WaitingMessages(int maxMessages, long maxBytes)
{
    private readonly Dictionary<MessageId, WaitingMessage> _byId = [];
    private readonly Dictionary<PeerId, Line> _lines = [];
    private readonly LinkedList<WaitingMessage> _byArrival = [];
    private long _bytes;

    public int Count => _byId.Count;

    /// <summary>The message that has waited longest. It is the first of its origin, so it has no outcome yet.</summary>
    public WaitingMessage? Oldest => _byArrival.First?.Value;

    public WaitingMessage? Find(in MessageId id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns false if there is no room.</summary>
    public bool TryAdd(WaitingMessage message)
    {
        var length = message.Body.Payload.Length;
        var line = _lines.GetValueOrDefault(message.Body.Origin) ?? new Line();
        var isFull = Count > 0 && (Count >= maxMessages || _bytes + length > maxBytes);
        var isShareUsed = line.Messages.Count > 0 && (line.Messages.Count >= maxMessages / 2 || line.Bytes + length > maxBytes / 2);
        if (isFull || isShareUsed)
            return false;

        _byId.Add(message.Body.Id, message);
        _lines[message.Body.Origin] = line;
        message.Place = _byArrival.AddLast(message);
        line.Messages.Enqueue(message);
        line.Bytes += length;
        _bytes += length;
        return true;
    }

    /// <summary>Removes and returns an origin's first message if it has an outcome. Otherwise it returns null.</summary>
    public WaitingMessage? TakeDecided(in PeerId origin)
    {
        if (!_lines.TryGetValue(origin, out var line) || line.Messages.Peek().Outcome is null)
            return null;

        var message = line.Messages.Dequeue();
        line.Bytes -= message.Body.Payload.Length;
        _bytes -= message.Body.Payload.Length;
        _byId.Remove(message.Body.Id);
        _byArrival.Remove(message.Place!);
        if (line.Messages.Count == 0)
            _lines.Remove(origin);

        return message;
    }

    private sealed class Line
    {
        public Queue<WaitingMessage> Messages { get; } = [];

        public long Bytes { get; set; }
    }
}
