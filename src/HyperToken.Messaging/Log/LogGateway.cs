using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The log as its peer sees it. It runs in the peer's thread, passes on broadcasts and frames, and bounds the mailbox of a log whose disk
/// is slower than the network.
/// </summary>
/// <param name="self">The peer.</param>
/// <param name="feed">The peer's broadcasts.</param>
/// <param name="peerMemory">The peer's memory if the log has a file, so that packs can be sized to share a commit. Otherwise null.</param>
/// <param name="toLog">Takes the calls to the log.</param>
internal sealed class LogGateway(PeerId self, LogFeed feed, MessageMemory? peerMemory, CallBuffer<LogComponent> toLog)
{
    private const int DefaultMaxBytes = 64 << 20;

    /// <summary>The memory overhead of a call, in bytes.</summary>
    private const int Overhead = 512;

    /// <summary>The maximum number of this peer's messages whose callers wait for a commit.</summary>
    public const int MaxDiskWaits = 4096;

    private readonly int _maxBytes = DefaultMaxBytes;
    private List<DiskWait> _waits = [];
    private long _mailboxBytes;
    private int _pendingDiskWaits;
    private Instant _lastPackSentAt;
    private bool _isNew = true;

    public MemoryShare Memory { init => _maxBytes = value.Scale(DefaultMaxBytes); }

    /// <summary>
    /// The number of other peers' entries and frames that were dropped because the mailbox was full. Replay fetches the entries later.
    /// </summary>
    public long Dropped { get; private set; }

    /// <summary>Whether the peer may publish another message. It turns false before anything has to be dropped.</summary>
    public bool MayPublish => _pendingDiskWaits < MaxDiskWaits && _mailboxBytes < _maxBytes / 2;

    private bool IsFull => _mailboxBytes > _maxBytes;

    public void OnFrame(PeerId from, LogFrame frame, int bytes)
    {
        // A log that has just started must know the peer's broadcasts before it responds to a request about them.
        if (_isNew)
            Flush();

        if (IsFull)
            Dropped++;
        else
            Send(bytes, log => log.OnFrame(from, frame));
    }

    /// <summary>
    /// Registers a publisher that waits until its message is on disk. Call it in the <see cref="Overlay.Peer.Turn"/> in which the message
    /// gets its sequence number.
    /// </summary>
    public void DeferReplyUntilCommit(DiskWait wait)
    {
        _waits.Add(wait);
        _pendingDiskWaits++;
    }

    /// <summary>Releases the room of inputs that the log has taken from its mailbox.</summary>
    public void OnInputRead(long bytes) => _mailboxBytes -= bytes;

    public void OnDiskWaitEnded() => _pendingDiskWaits--;

    /// <summary>Passes the broadcasts and waits of this turn to the log.</summary>
    public void Flush()
    {
        _isNew = false;
        var update = IsFull ? DropOthers(feed.Take()) : feed.Take();
        if (update is { Envelopes: [], Evicted: [] } && _waits.Count == 0)
            return;

        // Once for each sent pack: make the next pack wait for as many messages as there are waiting callers, so that they share a commit.
        if (peerMemory?.SendBuffer is { } buffer && buffer.LastSentAt != _lastPackSentAt)
        {
            buffer.GroupCommitSize = _pendingDiskWaits;
            _lastPackSentAt = buffer.LastSentAt;
        }

        SendUpdate(update, _waits);
        _waits = [];
    }

    private void SendUpdate(LogUpdate update, List<DiskWait> waits) =>
        Send(update.Envelopes.Sum(static each => (long)each.Entry.Bytes.Length), log => log.OnBroadcasts(update, waits));

    /// <summary>Drops other peers' messages from an update. This peer's own messages stay, because no other copy may exist.</summary>
    private LogUpdate DropOthers(LogUpdate update)
    {
        var own = update.Envelopes.Where(each => each.Entry.Envelopes().First().OpenAll()[0].Origin == self).ToArray();
        Dropped += update.Envelopes.Count - own.Length;
        return update with { Envelopes = own };
    }

    private void Send(long bytes, Action<LogComponent> input)
    {
        _mailboxBytes += bytes + Overhead;
        toLog.Add(log =>
        {
            log.CountInput(bytes + Overhead);
            input(log);
        });
    }
}
