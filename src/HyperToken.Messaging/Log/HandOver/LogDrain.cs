using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The log's part in its node's life cycle. While the node drains, it hands the cursors and the unread broadcasts over again and again,
/// because further messages arrive and the receivers may change. When the peer leaves, it does so for the last time.
/// </summary>
internal sealed class LogDrain(
    LogContext context, KeptCursors cursors, LogPartners partners, DurableTopics durable, bool hasFile, Func<HandOverSender> newSender)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(50);

    private HandOverSender? _round;
    private Instant _nextRoundAt = Instant.Never;

    /// <summary>The latest round of this drain that has ended.</summary>
    private HandOverSender? _result;

    private Holding? _messagesAtGoodbye;
    private Holding[] _reported = [];
    private Instant _reportAt;
    private bool _isHandedOver;
    private bool _isAskedToDrain;

    /// <summary>Whether the file's cursors could not be read, so that no round has handed them over.</summary>
    private bool _lacksStoredCursors;

    public bool IsDraining => _isAskedToDrain || IsStopping;

    /// <summary>Whether the peer has given the log its last broadcast.</summary>
    public bool IsStopping { get; private set; }

    public bool HasPeerLeft => _messagesAtGoodbye is not null;

    private CursorCopy[] Kept => [.. cursors.InMemory.Where(copy => !copy.Cursor.IsDeleted)];

    public void SetDraining(bool isDraining)
    {
        _isAskedToDrain = isDraining;
        if (!IsStopping)
            Restart();
    }

    /// <param name="isStopping">False after a crash of the peer's actor, which may leave again later.</param>
    public void SetStopping(bool isStopping)
    {
        IsStopping = isStopping;
        Restart();
    }

    /// <summary>Measures the messages for the last time, because the members cannot respond from now on.</summary>
    public void OnPeerLeft() => _messagesAtGoodbye = durable.MeasureAtClose();

    public void Advance(bool isTick)
    {
        // Each round has its own sender, so that a late response to one offer does not count for the next.
        if (_round is null && context.IsDueElseSchedule(_nextRoundAt))
            BeginRound();

        _round?.Advance();
        if (_round is { HasEnded: true })
        {
            _result = _round;
            _round = null;
            _nextRoundAt = IsStopping ? Instant.Never : context.Now + LogRequests.Timeout;
            _reported = [];
        }

        var isWaiting = _reported is [] || !Array.TrueForAll(_reported, holding => holding.IsSettled);
        if (isTick || (isWaiting && context.IsDueElseSchedule(_reportAt)))
            Report();

        if (!IsStopping || _isHandedOver || _round is not null || !durable.IsHandedOver)
            return;

        _isHandedOver = true;
        context.Output.OnHandedOver();
    }

    public Holding[] Measure() => [durable.Measure(), MeasureCursors()];

    /// <summary>Returns what the log takes with it as it closes.</summary>
    public Holding[] MeasureAtClose()
    {
        // A file keeps the cursors anyway, so it matters only that no round had the time to end.
        var hasFailed = (_round ?? _result)?.HasFailed == true && (!hasFile || _result is null);
        var messages = _messagesAtGoodbye ?? durable.MeasureAtClose();
        return [messages, MeasureCursors() with { Missing = hasFailed ? Kept.Length : 0, LastCopies = 0 }];
    }

    private void BeginRound()
    {
        if (_lacksStoredCursors && cursors.TryLoadStored())
        {
            _lacksStoredCursors = false;
            _result = null;
        }

        _round = newSender();
    }

    private void Restart()
    {
        _lacksStoredCursors = IsDraining && !cursors.TryLoadStored();
        _round = null;
        _result = IsStopping ? _result : null;
        _nextRoundAt = IsDraining ? context.Now : Instant.Never;
        _isHandedOver = false;
        _reported = [];
        durable.SetDraining(IsDraining, IsStopping);
    }

    private void Report()
    {
        var holdings = Measure();
        _reportAt = context.Now + ReportInterval;
        if (!holdings.SequenceEqual(_reported))
            context.Host.OnHoldingsChanged(holdings);
        _reported = holdings;
    }

    private Holding MeasureCursors()
    {
        var holding = new Holding(KeptKind.Cursors) { Path = hasFile ? context.FilePath : null };
        if (!IsDraining)
        {
            // Cursors come with each save, and a subscription that starts asks for its own. So only durable topics need them in advance.
            return holding with { Successors = partners.All.Count > 0 ? Successors.Some : Successors.None };
        }

        var kept = Kept;
        var stranded = context.IsClusterMember ? 0 : kept.Count(copy => !copy.Cursor.Name.IsGroup);
        var missing = _result is { Successors: not Successors.None, HasFailed: false } ? stranded : kept.Length;
        return holding with
        {
            IsDraining = true,
            IsCounting = _lacksStoredCursors,
            Missing = missing,
            LastCopies = missing,
            Progress = context.Counters.BytesSent,
            Successors = _result is null || kept is [] ? Successors.Some : stranded > 0 ? Successors.None : _result.Successors,
            Obstacle = _lacksStoredCursors ? $"{context.FilePath} cannot be read"
                : stranded > 0 ? "outside a cluster, no other node takes the cursors of named subscriptions"
                : null,
        };
    }
}
