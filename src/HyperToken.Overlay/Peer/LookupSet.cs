namespace HyperToken.Overlay.Peer;

/// <summary>The running lookups of a <see cref="LocalPeer"/>, in the order in which they started.</summary>
/// <remarks>
/// This is a mutable struct: keep it in a field and never copy it. A class would add a pointer to follow to the deadline, which is read
/// after every frame.
/// </remarks>
internal struct LookupSet()
{
    private Entry[] _entries = [];

    public int Count { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public void Start(LookupComponent lookup, Instant now, IPeerOutput output)
    {
        if (Count == _entries.Length)
            Array.Resize(ref _entries, Math.Max(2, 2 * Count));

        lookup.Start(now, output);
        _entries[Count++] = new Entry(lookup);
        Update();
    }

    /// <summary>Passes a response to its lookup. Returns false if that lookup has ended.</summary>
    public bool TryHandle(QueryAnswered response, Instant now, IPeerOutput output)
    {
        foreach (ref var entry in _entries.AsSpan(0, Count))
        {
            if (entry.Number != LookupComponent.NumberOf(response.Request))
                continue;

            entry.Lookup.Handle(response, now, output);
            entry.RefreshState();
            Update();
            return true;
        }

        return false;
    }

    /// <summary>Passes a signal to all lookups.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        foreach (ref var entry in _entries.AsSpan(0, Count))
        {
            entry.Lookup.Handle(signal, now, output);
            entry.RefreshState();
        }

        Update();
    }

    /// <summary>Applies the time-outs that are due.</summary>
    public void Advance(Instant now, IPeerOutput output)
    {
        foreach (ref var entry in _entries.AsSpan(0, Count))
        {
            if (entry.Deadline > now)
                continue;

            entry.Lookup.Advance(now, output);
            entry.RefreshState();
        }

        Update();
    }

    /// <summary>Removes the completed lookups, and finds the earliest deadline of the others.</summary>
    private void Update()
    {
        NextDeadline = Instant.Never;
        for (var i = Count - 1; i >= 0; i--)
        {
            if (_entries[i].IsCompleted)
            {
                Array.Copy(_entries, i + 1, _entries, i, Count - i - 1);
                _entries[--Count] = default;
            }
            else
            {
                NextDeadline = Instant.Min(NextDeadline, _entries[i].Deadline);
            }
        }
    }

    /// <summary>A lookup with a copy of its state, so that a response to one lookup costs no cache miss for each of the others.</summary>
    private struct Entry(LookupComponent lookup)
    {
        public LookupComponent Lookup { get; } = lookup;

        public uint Number { get; } = lookup.Number;

        public bool IsCompleted { get; private set; } = lookup.IsCompleted;

        public Instant Deadline { get; private set; } = lookup.NextDeadline;

        public void RefreshState()
        {
            IsCompleted = Lookup.IsCompleted;
            Deadline = Lookup.NextDeadline;
        }
    }
}
