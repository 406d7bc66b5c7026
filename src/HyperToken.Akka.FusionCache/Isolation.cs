namespace HyperToken.Caching;

/// <summary>
/// Drops the local cache entries periodically while this node may be missing invalidations, which bounds their staleness.
/// </summary>
internal sealed class Isolation(TimeProvider clock, Action<string> drop) : IDisposable
{
    public static readonly TimeSpan DropInterval = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly List<string> _causes = [];
    private ITimer? _timer;
    private bool _hasDropped;
    private bool _isDisposed;

    public void Begin(string cause)
    {
        lock (_lock)
        {
            if (_isDisposed || _causes.Contains(cause))
                return;

            _causes.Add(cause);
            _timer ??= clock.CreateTimer(_ => DropIfIsolated(), state: null, DropInterval, DropInterval);
        }
    }

    /// <summary>Ends one cause of isolation, and stops the drops if it was the last. Returns whether the cause was active.</summary>
    public bool End(string cause)
    {
        lock (_lock)
        {
            if (!_causes.Remove(cause))
                return false;
            if (_causes.Count > 0)
                return true;

            // Drop once more: repair may not cover the whole outage, and a new node cannot detect a gap before its first message.
            if (_hasDropped)
                drop($"for a long time {cause}");

            _timer?.Dispose();
            _timer = null;
            _hasDropped = false;
            return true;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _causes.Clear();
            _timer?.Dispose();
        }
    }

    private void DropIfIsolated()
    {
        lock (_lock)
        {
            if (_causes.Count == 0)
                return;

            _hasDropped = true;
            drop(_causes.Count == 1 ? _causes[0] : $"{_causes[0]}, among {_causes.Count} causes");
        }
    }
}
