using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The messages that this peer has requested for repair. Normally a message is requested again only after the time-out. An overdue message
/// is requested from a second neighbour after half of the time-out: most neighbours respond much faster, and a silent neighbour may be
/// hostile.
/// </summary>
internal sealed class AskedMessages
{
    /// <summary>The maximum factor by which the time-out grows if responses are slow.</summary>
    private const int MostPatience = 10;

    /// <summary>The age from which a message is overdue.</summary>
    private static readonly TimeSpan Overdue = TimeSpan.FromSeconds(3);

    private readonly TimeSpan _timeout;

    // Allocated on first use: most peers never miss a message.
    private Patience? _patience;
    private Requests? _open;

    /// <param name="timeout">The time to wait for a response. It grows if responses are slow.</param>
    public AskedMessages(TimeSpan timeout) => _timeout = timeout;

    public int Count => _open?.Messages.Count ?? 0;

    /// <summary>The earliest deadline of a pending request.</summary>
    public Instant NextDeadline => _open?.Deadlines.TryPeek(out _, out var first) == true ? first : Instant.Never;

    /// <summary>Whether a pending request makes it too early to request the message from this neighbour.</summary>
    public bool MustWait(in StreamId stream, ulong sequence, in PeerId neighbour, Instant now)
    {
        if (_open is null || !_open.Messages.TryGetValue((stream, sequence), out var asked))
            return false;

        return now - asked.BornAt < Overdue || now - asked.At < _patience!.Wait / 2 || asked.IsRepeated || asked.PromisedBy == neighbour;
    }

    /// <param name="stream">The message's stream.</param>
    /// <param name="sequence">The message's number in the stream.</param>
    /// <param name="bornAt">The estimated time at which the message was published.</param>
    /// <param name="now">The current time.</param>
    /// <param name="promisedBy">The neighbour that is asked because it has listed the message, or null if it has not.</param>
    public void Add(in StreamId stream, ulong sequence, Instant bornAt, Instant now, PeerId? promisedBy = null)
    {
        _open ??= new Requests();
        if (_open.Messages.TryGetValue((stream, sequence), out var before))
        {
            _open.Messages[(stream, sequence)] = before with { IsRepeated = true };
            return;
        }

        _patience ??= new Patience(_timeout, MostPatience * _timeout);
        var deadline = now + _patience.Wait;
        _open.Messages[(stream, sequence)] = new Asked(deadline, bornAt, now, promisedBy);
        _open.Deadlines.Enqueue((stream, sequence), deadline);
        if (promisedBy is { } neighbour)
            _open.Count(neighbour, asked: 1, sent: 0);
    }

    /// <summary>Removes a request because its message has arrived.</summary>
    /// <returns>Whether the message was requested.</returns>
    public bool TryTake(in StreamId stream, ulong sequence, NeighbourScores scores, Instant now, out Instant bornAt)
    {
        bornAt = default;
        if (_open is null || !_open.Messages.Remove((stream, sequence), out var asked))
            return false;

        bornAt = asked.BornAt;
        _patience!.Took(now - asked.At);
        if (asked.PromisedBy is { } promisedBy)
        {
            scores.Kept(promisedBy, now);
            _open.Count(promisedBy, asked: 0, sent: 1);
        }

        DropAnswered();
        return true;
    }

    /// <summary>
    /// Prevents a penalty for a neighbour that sent the requested messages, if the neighbour accepts them but this peer does not.
    /// </summary>
    public void Excuse(in StreamId stream, SequenceRange messages)
    {
        for (var sequence = messages.First; sequence <= messages.Last; sequence++)
        {
            if (_open?.Messages.GetValueOrDefault((stream, sequence)) is { PromisedBy: not null } asked)
                _open.Messages[(stream, sequence)] = asked with { PromisedBy = null };
        }
    }

    /// <summary>Removes the requests that have timed out.</summary>
    /// <returns>Whether any request has timed out.</returns>
    public bool Expire(NeighbourScores scores, Instant now)
    {
        var hasExpired = false;
        while (_open?.Deadlines.TryPeek(out var first, out var deadline) == true && deadline <= now)
        {
            _open.Deadlines.Dequeue();
            if (!_open.IsOpen(first, deadline))
                continue;

            _open.Messages.Remove(first, out var asked);
            hasExpired = true;

            // Penalise a contact that lists messages and does not send them, but only once per batch. If it has sent at least half of them,
            // there is no penalty: the request exceeded its rate limit, or the path is slow.
            if (asked.PromisedBy is { } promisedBy && _open.Promises.Remove(promisedBy, out var promises) && 2 * promises.Sent < promises.Asked)
                scores.Broke(promisedBy, now);
        }

        if (hasExpired)
            _patience!.GaveUp();

        DropAnswered();
        return hasExpired;
    }

    private void DropAnswered()
    {
        while (_open?.Deadlines.TryPeek(out var first, out var deadline) == true && !_open.IsOpen(first, deadline))
            _open.Deadlines.Dequeue();

        if (_open?.Deadlines.Count == 0)
            _open = null;
    }

    private sealed class Requests
    {
        public Dictionary<(StreamId Stream, ulong Sequence), Asked> Messages { get; } = [];

        /// <summary>A priority queue, because a later request expires before an earlier one when the time-out shrinks.</summary>
        public PriorityQueue<(StreamId Stream, ulong Sequence), Instant> Deadlines { get; } = new();

        /// <summary>How many messages each neighbour was asked for and has sent since its last time-out.</summary>
        public Dictionary<PeerId, (int Asked, int Sent)> Promises { get; } = [];

        public bool IsOpen((StreamId Stream, ulong Sequence) message, Instant deadline) =>
            Messages.TryGetValue(message, out var asked) && asked.Deadline == deadline;

        public void Count(in PeerId neighbour, int asked, int sent)
        {
            var before = Promises.GetValueOrDefault(neighbour);
            Promises[neighbour] = (before.Asked + asked, before.Sent + sent);
        }
    }

    private readonly record struct Asked(Instant Deadline, Instant BornAt, Instant At, PeerId? PromisedBy, bool IsRepeated = false);
}
