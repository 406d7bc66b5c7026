using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The messages that this peer has requested for repair. Normally a message is requested again only after the time-out. An overdue message
/// is requested from a second neighbour after half of the time-out: most neighbours respond much faster, and a silent neighbour may be
/// hostile.
/// </summary>
internal sealed class PendingFetches
{
    /// <summary>The maximum factor by which the time-out grows if responses are slow.</summary>
    private const int MaxTimeoutFactor = 10;

    /// <summary>The age from which a message is overdue.</summary>
    private static readonly TimeSpan OverdueAge = TimeSpan.FromSeconds(3);

    private readonly TimeSpan _minTimeout;

    // Allocated on first use: most peers never miss a message.
    private AdaptiveTimeout? _responseTimeout;
    private Requests? _pending;

    /// <param name="timeout">The time to wait for a response. It grows if responses are slow.</param>
    /// <param name="scores">Records who keeps its promises.</param>
    public PendingFetches(TimeSpan timeout, NeighbourScores scores)
    {
        Scores = scores;
        _minTimeout = timeout;
    }

    /// <summary>The faults of the peer's neighbours. They outlive a crash together with the promises that they rest on.</summary>
    public NeighbourScores Scores { get; }

    public int Count => _pending?.Messages.Count ?? 0;

    /// <summary>The earliest deadline of a pending request.</summary>
    public Instant NextDeadline => _pending?.Deadlines.TryPeek(out _, out var first) == true ? first : Instant.Never;

    /// <summary>Whether a pending request makes it too early to request the message from this neighbour.</summary>
    public bool MustWait(in StreamId stream, ulong sequence, in PeerId neighbour, Instant now)
    {
        if (_pending is null || !_pending.Messages.TryGetValue((stream, sequence), out var requested))
            return false;

        return now - requested.PublishedAt < OverdueAge
            || now - requested.RequestedAt < _responseTimeout!.Current / 2
            || requested.IsRepeated
            || requested.PromisedBy == neighbour;
    }

    /// <param name="stream">The message's stream.</param>
    /// <param name="sequence">The message's number in the stream.</param>
    /// <param name="publishedAt">The estimated time at which the message was published.</param>
    /// <param name="now">The current time.</param>
    /// <param name="promisedBy">The neighbour that is asked because it has listed the message, or null if it has not.</param>
    public void Add(in StreamId stream, ulong sequence, Instant publishedAt, Instant now, PeerId? promisedBy = null)
    {
        _pending ??= new Requests();
        if (_pending.Messages.TryGetValue((stream, sequence), out var before))
        {
            _pending.Messages[(stream, sequence)] = before with { IsRepeated = true };
            return;
        }

        _responseTimeout ??= new AdaptiveTimeout(_minTimeout, MaxTimeoutFactor * _minTimeout);
        var deadline = now + _responseTimeout.Current;
        _pending.Messages[(stream, sequence)] = new Requested(deadline, publishedAt, now, promisedBy);
        _pending.Deadlines.Enqueue((stream, sequence), deadline);
        if (promisedBy is { } neighbour)
            _pending.AddToPromises(neighbour, requested: 1, sent: 0);
    }

    /// <summary>Removes a request because its message has arrived.</summary>
    /// <returns>Whether the message was requested.</returns>
    public bool TryTake(in StreamId stream, ulong sequence, Instant now, out Instant publishedAt)
    {
        publishedAt = default;
        if (_pending is null || !_pending.Messages.Remove((stream, sequence), out var requested))
            return false;

        publishedAt = requested.PublishedAt;
        _responseTimeout!.RecordResponse(now - requested.RequestedAt);
        if (requested.PromisedBy is { } promisedBy)
        {
            Scores.RecordSuccess(promisedBy, now);
            _pending.AddToPromises(promisedBy, requested: 0, sent: 1);
        }

        DropAnswered();
        return true;
    }

    /// <summary>
    /// Keeps the time-out of these requests from lowering the neighbour's score. It did send the messages, but this peer has rejected them
    /// as unsigned.
    /// </summary>
    public void WaivePenalty(in StreamId stream, SequenceRange messages)
    {
        for (var sequence = messages.First; sequence <= messages.Last; sequence++)
        {
            if (_pending?.Messages.GetValueOrDefault((stream, sequence)) is { PromisedBy: not null } requested)
                _pending.Messages[(stream, sequence)] = requested with { PromisedBy = null };
        }
    }

    /// <summary>Removes the requests that have timed out.</summary>
    /// <param name="blames">Whether to record faults. Not if a neighbour may have been too busy to answer.</param>
    /// <param name="now">The current time.</param>
    /// <returns>Whether any request has timed out.</returns>
    public bool Expire(bool blames, Instant now)
    {
        var hasExpired = false;
        while (_pending?.Deadlines.TryPeek(out var first, out var deadline) == true && deadline <= now)
        {
            _pending.Deadlines.Dequeue();
            if (!_pending.IsPending(first, deadline))
                continue;

            _pending.Messages.Remove(first, out var requested);
            hasExpired = true;

            // Penalise a contact that lists messages and does not send them, but only once per batch. If it has sent at least half of them,
            // there is no penalty: the request exceeded its rate limit, or the path is slow.
            if (requested.PromisedBy is { } promisedBy
                && _pending.Promises.Remove(promisedBy, out var promises)
                && 2 * promises.Sent < promises.Requested
                && blames)
                Scores.RecordFault(promisedBy, now);
        }

        if (hasExpired)
            _responseTimeout!.RecordTimeout();

        DropAnswered();
        return hasExpired;
    }

    private void DropAnswered()
    {
        while (_pending?.Deadlines.TryPeek(out var first, out var deadline) == true && !_pending.IsPending(first, deadline))
            _pending.Deadlines.Dequeue();

        if (_pending?.Deadlines.Count == 0)
            _pending = null;
    }

    private sealed class Requests
    {
        public Dictionary<(StreamId Stream, ulong Sequence), Requested> Messages { get; } = [];

        /// <summary>
        /// The requests by deadline. It is a priority queue, because a later request expires before an earlier one when the time-out
        /// shrinks.
        /// </summary>
        public PriorityQueue<(StreamId Stream, ulong Sequence), Instant> Deadlines { get; } = new();

        /// <summary>How many messages each neighbour was asked for and has sent since its last time-out.</summary>
        public Dictionary<PeerId, (int Requested, int Sent)> Promises { get; } = [];

        public bool IsPending((StreamId Stream, ulong Sequence) message, Instant deadline) =>
            Messages.TryGetValue(message, out var requested) && requested.Deadline == deadline;

        public void AddToPromises(in PeerId neighbour, int requested, int sent)
        {
            var before = Promises.GetValueOrDefault(neighbour);
            Promises[neighbour] = (before.Requested + requested, before.Sent + sent);
        }
    }

    private readonly record struct Requested(
        Instant Deadline, Instant PublishedAt, Instant RequestedAt, PeerId? PromisedBy, bool IsRepeated = false);
}
