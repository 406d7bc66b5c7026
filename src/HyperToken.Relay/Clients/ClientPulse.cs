using HyperToken.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>Decides when to ping a silent client, and when its connection has timed out.</summary>
internal sealed class ClientPulse
{
    private readonly TimeSpan _interval;
    private int _reads;
    private int _readsSeen;
    private bool _isAsked;
    private Instant _heard;

    /// <param name="interval">How long the client may be silent before it is pinged, and how long it may take to answer.</param>
    /// <param name="now">The time.</param>
    public ClientPulse(TimeSpan interval, Instant now) => (_interval, _heard) = (interval, now);

    /// <summary>Records activity from the client. The reader calls this, on any thread.</summary>
    public void Beat() => Volatile.Write(ref _reads, _reads + 1);

    /// <summary>Whether to ping the client now.</summary>
    public bool MustAsk(Instant now)
    {
        var reads = Volatile.Read(ref _reads);
        if (reads != _readsSeen)
            (_readsSeen, _heard, _isAsked) = (reads, now, false);

        if (_isAsked || now - _heard < _interval)
            return false;

        _isAsked = true;
        return true;
    }

    /// <summary>Whether the client has not answered a ping in time.</summary>
    public bool IsGone(Instant now) => _isAsked && now - _heard >= 2 * _interval;
}
