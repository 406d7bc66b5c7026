namespace HyperToken.Runtime;

/// <summary>The received parts of a large message. The peer's actor adds parts, and any number of threads may read.</summary>
internal sealed class ArrivingContent
{
    private readonly Lock _lock = new();

    /// <summary>
    /// The parts by their positions. They follow each other without a gap, so the end of one is the position of the next.
    /// </summary>
    private readonly Dictionary<int, ReadOnlyMemory<byte>> _parts = [];
    private ReadOnlyMemory<byte>? _whole;
    private string? _failure;
    private TaskCompletionSource? _changed;

    public void Add(int position, ReadOnlyMemory<byte> part)
    {
        lock (_lock)
        {
            _parts[position] = part;
            WakeReaders();
        }
    }

    /// <summary>Replaces the parts by the whole payload. It shares its memory with the message that subscribers receive.</summary>
    public void Complete(ReadOnlyMemory<byte> whole)
    {
        lock (_lock)
        {
            _whole = whole;
            _parts.Clear();
            WakeReaders();
        }
    }

    public void Fail(string reason)
    {
        lock (_lock)
        {
            _failure = reason;
            _parts.Clear();
            WakeReaders();
        }
    }

    /// <summary>Waits for the bytes at a position, which is 0 or the end of what was read before.</summary>
    /// <returns>One or more bytes from that position; empty at the end of the message.</returns>
    /// <exception cref="IOException">The bytes will never arrive.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(int position, CancellationToken stop)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (_failure is not null)
                    throw new IOException(_failure);
                if (_whole is { } whole)
                    return whole[position..];
                if (_parts.TryGetValue(position, out var part))
                    return part;

                changed = (_changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await changed.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private void WakeReaders()
    {
        _changed?.SetResult();
        _changed = null;
    }
}
