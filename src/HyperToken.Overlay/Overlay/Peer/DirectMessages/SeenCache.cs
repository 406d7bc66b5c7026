namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Remembers the ids of recent direct messages, so that each is delivered once. It keeps two generations: an id stays for at
/// least one window and at most two. A full generation is closed early, so memory is bounded under any load.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SeenCache
{
    private readonly TimeSpan _window;
    private readonly int _capacity;
    private HashSet<MessageId>? _young;
    private HashSet<MessageId>? _old;
    private Instant _youngSince;

    /// <summary>Creates an empty cache.</summary>
    /// <param name="window">The minimum time to keep an id, above zero.</param>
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

    /// <summary>The number of ids dropped because a generation was full. Some of them may have been older than the window.</summary>
    public long ForgottenEarly { get; private set; }

    /// <summary>Drops the expired ids, then returns whether the cache contains this one.</summary>
    public bool Contains(MessageId id, Instant now)
    {
        Expire(now);
        return (_young?.Contains(id) ?? false) || (_old?.Contains(id) ?? false);
    }

    /// <summary>Adds an id.</summary>
    /// <returns>False if the cache already contained it.</returns>
    public bool Add(MessageId id, Instant now)
    {
        if (Contains(id, now))
            return false;

        if (_young?.Count >= _capacity)
        {
            ForgottenEarly += _old?.Count ?? 0;
            Rotate(now);
        }

        _young ??= [];
        _young.Add(id);
        return true;
    }

    private void Expire(Instant now)
    {
        var age = now - _youngSince;
        if (age < _window)
            return;

        // Start the next generation exactly where the last one ended. Otherwise ids would stay longer the less often the cache is
        // used. After two idle windows, even the younger generation has expired.
        var haveBothExpired = age >= 2 * _window;
        if (haveBothExpired)
            _young?.Clear();

        Rotate(haveBothExpired ? now : _youngSince + _window);
    }

    private void Rotate(Instant since)
    {
        (_old, _young) = (_young, _old);
        _young?.Clear();
        _youngSince = since;
    }
}
