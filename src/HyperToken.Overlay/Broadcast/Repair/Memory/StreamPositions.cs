namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The last number of each stream that has left the <see cref="StreamTable"/>. No time is long enough to forget it: a peer whose clocks
/// have stood still offers its messages as new whenever it returns. So only the count is limited, by two generations.
/// </summary>
/// <param name="capacity">The number of streams in a generation.</param>
internal sealed class StreamPositions(int capacity)
{
    private Dictionary<StreamId, ulong> _young = [];
    private Dictionary<StreamId, ulong>? _old;

    /// <summary>The number of positions that were dropped for lack of room.</summary>
    public long Dropped { get; private set; }

    /// <summary>Returns a stream's last number, or 0 if it is unknown.</summary>
    public ulong LastOf(in StreamId stream) => _young.TryGetValue(stream, out var last) ? last : _old?.GetValueOrDefault(stream) ?? 0;

    public void Add(in StreamId stream, ulong last)
    {
        if (_young.Count >= capacity)
        {
            Dropped += _old?.Count ?? 0;
            _old = _young;
            _young = [];
        }

        _young[stream] = last;
    }

    /// <summary>Removes a stream that is in the table again, and returns its last number, or 0 if it is unknown.</summary>
    public ulong Take(in StreamId stream) => _young.Remove(stream, out var last) || _old?.Remove(stream, out last) == true ? last : 0;
}
