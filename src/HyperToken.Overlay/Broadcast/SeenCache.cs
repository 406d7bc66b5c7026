namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Remembers the ids of direct messages or of contents, so that each is delivered once. It keeps two generations, and drops the older one
/// only when the younger one is full: a sender or forwarder that was suspended may repeat a message after any time.
/// </summary>
internal sealed class SeenCache
{
    private readonly TimeSpan _window;
    private readonly int _capacity;
    private HashSet<MessageId>? _young;
    private HashSet<MessageId>? _old;
    private Instant _youngSince;

    /// <summary>Creates an empty cache.</summary>
    /// <param name="window">The time for which an id should be kept at least, above zero.</param>
    /// <param name="capacity">The maximum number of ids per generation, at least 1.</param>
    public SeenCache(TimeSpan window, int capacity)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(window, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        _window = window;
        _capacity = capacity;
    }

    /// <summary>The number of ids in the cache.</summary>
    public int Count => (_young?.Count ?? 0) + (_old?.Count ?? 0);

    /// <summary>The number of ids dropped because a generation was full within the window. Some of them may have been older.</summary>
    public long ForgottenEarly { get; private set; }

    /// <summary>The number of the younger generation. Ids that were added two generations earlier are forgotten.</summary>
    public long Generation { get; private set; }

    /// <summary>Returns whether the cache contains an id. The time does not matter.</summary>
    public bool Contains(MessageId id, Instant now) => (_young?.Contains(id) ?? false) || (_old?.Contains(id) ?? false);

    /// <summary>Adds an id.</summary>
    /// <returns>False if the cache already contained it.</returns>
    public bool Add(MessageId id, Instant now)
    {
        if (Contains(id, now))
            return false;

        if (_young?.Count >= _capacity)
            Rotate(now);

        _young ??= [];
        _young.Add(id);
        return true;
    }

    private void Rotate(Instant now)
    {
        if (now - _youngSince < _window)
            ForgottenEarly += _old?.Count ?? 0;

        var dropped = _old;
        dropped?.Clear();
        _old = _young;
        _young = dropped;
        _youngSince = now;
        Generation++;
    }
}
