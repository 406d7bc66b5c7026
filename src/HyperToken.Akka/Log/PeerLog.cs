using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Status;
using HyperToken.Peers;
using HyperToken.Publishing;
using HyperToken.Storage;

namespace HyperToken.Log;

/// <summary>
/// The peer actor's view of a running log: the <see cref="LogGateway"/> that feeds it, its last report, and the publishers that wait for a
/// commit.
/// </summary>
internal sealed class PeerLog
{
    private readonly Dictionary<(StreamId Stream, ulong Number), PendingPublication> _waiting = [];
    private readonly List<PendingPublication> _addedThisTurn = [];
    private LogReport _report = LogReport.Idle;

    public PeerLog(LogHandle log, PeerBlueprint blueprint, INodeOutput output)
    {
        var (memory, now) = (blueprint.Memory.Messages, blueprint.Clock.Now);
        var feed = new LogFeed(memory, now, log.ClockOffset);
        feed.Restore(log.TakeOwnRecent(), now);
        Gateway = new LogGateway(blueprint.Self.Id, feed, log.HasFile ? memory : null, output)
        {
            Memory = blueprint.Settings.Peer.MemoryShare,
        };
    }

    public LogGateway Gateway { get; }

    /// <summary>The most recently reported state of the log.</summary>
    public LogReport Report => _report with { Counters = _report.Counters with { Dropped = _report.Counters.Dropped + Gateway.Dropped } };

    /// <summary>
    /// Whether the caller of a publication waits until the message is on disk. Relays (whose publications have <c>WaitsIndefinitely</c>)
    /// and the questions of the <c>status</c> command do not, because they must work on a full disk.
    /// </summary>
    public static bool WaitsForCommit(Publication publication, bool hasFile) =>
        publication.RequiredDiskCopies is not null
        || (hasFile && !publication.WaitsIndefinitely && publication.Type != StatusQuestion.MessageType);

    public void DeferReplyUntilCommit(Publication publication, EnvelopeBody message)
    {
        var (stream, diskCopies) = (StreamId.Of(message.Origin, message.Incarnation), publication.RequiredDiskCopies);
        _addedThisTurn.Add(_waiting[(stream, message.Sequence)] = new PendingPublication(publication, message));
        Gateway.DeferReplyUntilCommit(new DiskWait(stream, message.Sequence, diskCopies?.Copies ?? 1, diskCopies?.Limit));
    }

    public void Handle(NodeSignal signal)
    {
        Gateway.Handle(signal);
        if (signal is LogReported reported)
            _report = reported.Report;
        else if (signal is DiskWaitEnded { Wait: var wait } ended && _waiting.Remove((wait.Stream, wait.Number), out var waiting))
            waiting.End(ended.Failure);
    }

    /// <summary>Ends a turn: notes the recipient count for the receipts of its publications, and flushes the gateway.</summary>
    /// <param name="recipientCount">The number of contacts that got the peer's last pack.</param>
    public void Flush(int recipientCount)
    {
        foreach (var waiting in _addedThisTurn)
            waiting.RecipientCount = recipientCount;

        _addedThisTurn.Clear();
        Gateway.Flush();
    }

    /// <summary>Fails all waiting publishers, because a stopped peer is not notified of commits.</summary>
    public void FailAll(Exception cause)
    {
        foreach (var waiting in _waiting.Values)
            waiting.End(cause);

        _waiting.Clear();
    }

    private sealed record PendingPublication(Publication Publication, EnvelopeBody Message)
    {
        public int RecipientCount { get; set; }

        public void End(Exception? failure)
        {
            if (failure is null)
                Publication.Succeed(Message, RecipientCount);
            else if (failure is IOException)
                Publication.Fail(new LogFileException($"The message was sent, but would not survive a crash. {failure.Message}", failure));
            else
                Publication.Fail(failure);
        }
    }
}
