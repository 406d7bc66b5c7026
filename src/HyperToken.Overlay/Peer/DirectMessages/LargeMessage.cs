using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// A message that this peer sends to another one in chunks. It decides how many chunks may be in flight, and when to give up.
/// </summary>
internal sealed class LargeMessage
{
    /// <summary>The number of times in a row that chunks may fail without any of them arriving.</summary>
    public const int MaxFailures = 5;

    /// <summary>The delay before a retry if there is no route or the router is busy. A chunk that timed out is retried at once.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly EnvelopeBody[] _chunks;
    private readonly Queue<int> _waiting;
    private readonly PublishWindow _window = new();
    private int _delivered;
    private int _round;
    private int _failures;
    private bool _hasTimedOut;

    public LargeMessage(EnvelopeBody whole)
    {
        Id = whole.Id;
        Target = whole.Target;
        Length = whole.Payload.Length;
        _chunks = Chunk.Split(whole, firstSequence: 1);
        _waiting = new Queue<int>(Enumerable.Range(0, _chunks.Length));
    }

    public MessageId Id { get; }

    public PeerId? Target { get; }

    /// <summary>Whether the target was a neighbour at the start, or a leaf whose record was found.</summary>
    public required bool IsTargetKnown { get; init; }

    /// <summary>The length of the whole payload.</summary>
    public int Length { get; }

    /// <summary>The number of chunks in flight.</summary>
    public int InFlight { get; private set; }

    /// <summary>The earliest time at which chunks may be sent.</summary>
    public Instant ResumesAt { get; private set; }

    /// <summary>Whether the next chunk may be sent.</summary>
    public bool IsReady(Instant now) => _waiting.Count > 0 && InFlight < _window.Size && ResumesAt <= now;

    /// <summary>Dequeues the next chunk, counts it as in flight, and returns it with the attempt to deliver it.</summary>
    public (EnvelopeBody Chunk, Attempt Attempt) TakeNextChunk(Instant now)
    {
        var index = _waiting.Dequeue();
        InFlight++;
        return (_chunks[index], new Attempt(this, index, _round, now));
    }

    /// <summary>Processes the outcome of an attempt.</summary>
    /// <returns>The outcome of the whole message, or null if it is still in flight.</returns>
    public SendOutcome? OnAttemptEnded(Attempt attempt, SendOutcome outcome, Instant now)
    {
        // A time-out counts as a very late acknowledgement, which shrinks the window.
        if (outcome is SendOutcome.Delivered or SendOutcome.TimedOut)
            _window.OnAcknowledged(attempt.SentAt, now, InFlight);

        InFlight--;
        if (outcome == SendOutcome.Delivered)
        {
            _failures = 0;
            return ++_delivered == _chunks.Length ? outcome : null;
        }

        if (outcome is SendOutcome.TooLong or SendOutcome.Rejected or SendOutcome.Undecided)
            return outcome;

        if (outcome == SendOutcome.NoKey && _delivered == 0 && !_hasTimedOut)
            return outcome;

        // The router has searched for an unknown target as long as it does for a small message.
        if (outcome == SendOutcome.NoRoute && !IsTargetKnown && _delivered == 0 && !_hasTimedOut)
            return outcome;

        _waiting.Enqueue(attempt.Index);
        _hasTimedOut |= outcome == SendOutcome.TimedOut;
        if (outcome != SendOutcome.TimedOut)
            ResumesAt = now + RetryDelay;

        // Chunks that were in flight together count as one failure.
        if (attempt.Round != _round)
            return null;

        _round++;
        if (++_failures < MaxFailures)
            return null;

        // A silent target may have received everything.
        return _hasTimedOut ? SendOutcome.TimedOut : outcome;
    }

    /// <summary>An attempt to deliver a chunk.</summary>
    /// <param name="Message">The message that the chunk belongs to.</param>
    /// <param name="Index">The position of the chunk.</param>
    /// <param name="Round">The number of failures before the attempt. Attempts in the same round were in flight together.</param>
    /// <param name="SentAt">The time at which the chunk was sent.</param>
    internal sealed record Attempt(LargeMessage Message, int Index, int Round, Instant SentAt);
}
