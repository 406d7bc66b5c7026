namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>
/// Tracks whether the view of a <see cref="VirtualPage"/> is stale after a sleep. It is until an echo, a message of the page to itself,
/// has returned. If the relay stays silent, the page goes on with the view that it has, as in any partition.
/// </summary>
internal sealed class WakeCheck
{
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    private Instant _silentSince;
    private bool _awaitsEcho;

    /// <summary>The number for echoes. It grows with each sleep, because an earlier echo proves nothing.</summary>
    public ulong EchoNumber { get; private set; }

    public bool IsViewStale(Instant now) => _awaitsEcho && now - _silentSince < MaxSilence;

    public void OnWoken(Instant now)
    {
        EchoNumber++;
        _awaitsEcho = true;
        _silentSince = now;
    }

    /// <summary>Notes a message of the relay, with its number if it is an echo.</summary>
    public void OnReceived(ulong? echoNumber, Instant now)
    {
        _awaitsEcho = IsViewStale(now) && echoNumber != EchoNumber;
        _silentSince = now;
    }
}
