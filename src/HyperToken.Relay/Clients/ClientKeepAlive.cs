using HyperToken.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>Decides when to ping a silent client, and when its connection has timed out.</summary>
internal sealed class ClientKeepAlive
{
    private readonly TimeSpan _interval;
    private int _reads;
    private int _readsSeen;
    private bool _isPingPending;
    private Instant _lastActivityAt;

    /// <param name="interval">How long the client may be silent before it is pinged, and how long it may take to answer.</param>
    /// <param name="now">The time.</param>
    public ClientKeepAlive(TimeSpan interval, Instant now)
    {
        _interval = interval;
        _lastActivityAt = now;
    }

    /// <summary>Records activity from the client. The reader calls this, on any thread.</summary>
    public void RecordActivity() => Volatile.Write(ref _reads, _reads + 1);

    /// <summary>Applies the activity since the last call, and marks a ping as pending if one is due.</summary>
    /// <returns>Whether the caller must send that ping now.</returns>
    public bool TryStartPing(Instant now)
    {
        var reads = Volatile.Read(ref _reads);
        if (reads != _readsSeen)
        {
            _readsSeen = reads;
            _lastActivityAt = now;
            _isPingPending = false;
        }

        if (_isPingPending || now - _lastActivityAt < _interval)
            return false;

        _isPingPending = true;
        return true;
    }

    /// <summary>Whether the client has not answered a ping in time.</summary>
    public bool HasTimedOut(Instant now) => _isPingPending && now - _lastActivityAt >= 2 * _interval;
}
