using HyperToken.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>Decides when to ping a silent client, when its connection has timed out, and when to confirm that its data arrives.</summary>
internal sealed class ClientKeepAlive
{
    /// <summary>So much data earns a confirmation. A client that sends only short messages thus gets few.</summary>
    public const int BytesPerConfirmation = 4 << 10;

    private readonly TimeSpan _interval;
    private int _reads;
    private int _readsSeen;
    private long _bytes;
    private long _confirmedBytes;
    private bool _isPingPending;
    private volatile bool _isReaderBusy;

    /// <param name="interval">How long the client may be silent before it is pinged, and how long it may take to answer.</param>
    /// <param name="now">The time.</param>
    public ClientKeepAlive(TimeSpan interval, Instant now)
    {
        _interval = interval;
        LastActivityAt = now;
    }

    /// <summary>When <see cref="TryStartPing"/> last found activity.</summary>
    public Instant LastActivityAt { get; private set; }

    /// <summary>
    /// Whether the reader waits for the validator. The client's pongs and echo requests are not read meanwhile, so neither side may take
    /// the silence for a dead connection. The reader sets this, on any thread.
    /// </summary>
    public bool IsReaderBusy
    {
        get => _isReaderBusy;
        set => _isReaderBusy = value;
    }

    /// <summary>Records bytes of a message, which need not be whole yet. The reader calls this, on any thread.</summary>
    public void RecordUpload(int bytes) => Volatile.Write(ref _bytes, _bytes + bytes);

    /// <summary>Marks the received bytes as confirmed, if there are enough of them or the reader is busy with them.</summary>
    /// <returns>Whether the caller must send the confirmation now.</returns>
    public bool TryConfirmUpload()
    {
        var bytes = Volatile.Read(ref _bytes);
        if (bytes - _confirmedBytes < BytesPerConfirmation && !IsReaderBusy)
            return false;

        _confirmedBytes = bytes;
        return true;
    }

    /// <summary>Records activity from the client. The reader calls this, on any thread.</summary>
    public void RecordActivity() => Volatile.Write(ref _reads, _reads + 1);

    /// <summary>Applies the activity since the last call, and marks a ping as pending if one is due.</summary>
    /// <returns>Whether the caller must send that ping now.</returns>
    public bool TryStartPing(Instant now)
    {
        var reads = Volatile.Read(ref _reads);
        if (reads != _readsSeen || IsReaderBusy)
        {
            _readsSeen = reads;
            LastActivityAt = now;
            _isPingPending = false;
        }

        if (_isPingPending || now - LastActivityAt < _interval)
            return false;

        _isPingPending = true;
        return true;
    }

    /// <summary>Whether the client has not answered a ping in time.</summary>
    public bool HasTimedOut(Instant now) => _isPingPending && now - LastActivityAt >= 2 * _interval;
}
