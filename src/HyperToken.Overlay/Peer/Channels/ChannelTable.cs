using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// The channels that a peer takes part in, with their deadlines and their share of the memory. Nothing here visits all of them for one
/// frame, because a carrier may have thousands.
/// </summary>
/// <param name="maxBytes">The limit for the messages that all channels together keep for repair.</param>
internal sealed class ChannelTable(long maxBytes)
{
    /// <summary>About the memory that a kept envelope takes besides its bytes, and that a remembered stream takes.</summary>
    private const int EntryBytes = 200, StreamBytes = 64;

    private readonly Dictionary<ChannelId, Entry> _entries = [];

    // A channel may be here with earlier deadlines too. Those are skipped.
    private readonly PriorityQueue<ChannelId, Instant> _deadlines = new();

    public int Count => _entries.Count;

    public long Bytes { get; private set; }

    public IEnumerable<ChannelScope> All => _entries.Values.Select(entry => entry.Scope);

    public Instant NextDeadline => _deadlines.TryPeek(out _, out var first) ? first : Instant.Never;

    public ChannelScope? Find(ChannelId id) => _entries.GetValueOrDefault(id)?.Scope;

    public void Add(ChannelScope scope) => _entries.Add(scope.Id, new Entry(scope));

    public void Remove(ChannelScope scope)
    {
        _entries.Remove(scope.Id, out var entry);
        Bytes -= entry!.Bytes;
    }

    /// <summary>Records the deadline and the size of a channel after its turn.</summary>
    public void Update(ChannelScope scope)
    {
        var entry = _entries[scope.Id];
        Weigh(entry);
        if (scope.NextDeadline is var deadline && deadline < entry.DueAt)
        {
            entry.DueAt = deadline;
            _deadlines.Enqueue(scope.Id, deadline);
        }
    }

    /// <summary>Returns a channel whose deadline has come, or null. <see cref="Update"/> has to follow.</summary>
    public ChannelScope? TakeDue(Instant now)
    {
        while (_deadlines.TryPeek(out var id, out var deadline) && deadline <= now)
        {
            _deadlines.Dequeue();
            if (_entries.TryGetValue(id, out var entry) && entry.DueAt == deadline)
            {
                entry.DueAt = Instant.Never;
                return entry.Scope;
            }
        }

        return null;
    }

    /// <summary>Returns the channel that has to give up messages, or null. A busy one cannot push out those of quiet ones.</summary>
    public ChannelScope? FindExcess() => Bytes > maxBytes ? _entries.Values.MaxBy(entry => entry.Bytes)!.Scope : null;

    private void Weigh(Entry entry)
    {
        var memory = entry.Scope.Memory;
        var bytes = Math.Max(memory.Bytes, entry.Scope.Broadcasts.Router.PartialMessages.Bytes)
            + ((long)EntryBytes * memory.Window.Count) + ((long)StreamBytes * memory.Streams);
        Bytes += bytes - entry.Bytes;
        entry.Bytes = bytes;
    }

    private sealed class Entry(ChannelScope scope)
    {
        public ChannelScope Scope => scope;

        public Instant DueAt { get; set; } = Instant.Never;

        public long Bytes { get; set; }
    }
}
