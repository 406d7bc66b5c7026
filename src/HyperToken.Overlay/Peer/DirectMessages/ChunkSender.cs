using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Records;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Sends this peer's direct messages, and splits large ones into chunks. Each chunk is a routed message of its own. A large message waits
/// for one search for an unknown target, which all its chunks share.
/// </summary>
internal sealed class ChunkSender : IPeerFeature
{
    /// <summary>The maximum number of large messages in flight or waiting. Further ones are refused.</summary>
    public const int MaxMessages = 128;

    /// <summary>
    /// The maximum number of chunks in flight, over all messages. All of them may have to wait for the same link, and together they
    /// are half of what a link holds by default.
    /// </summary>
    private const int MaxChunks = 64;

    private readonly BroadcastSettings _settings;
    private readonly DirectRouter _routes;
    private readonly RecordExchange _records;
    private readonly List<EnvelopeBody> _searching = [];
    private readonly List<(EnvelopeBody Body, bool IsTargetKnown)> _waiting = [];
    private readonly List<LargeMessage> _messages = [];
    private readonly Dictionary<MessageId, LargeMessage.Attempt> _attempts = [];
    private ulong _nextChunk = EnvelopeBody.FirstDirectSequence;

    public ChunkSender(BroadcastSettings settings, DirectRouter routes, RecordExchange records)
    {
        _settings = settings;
        _routes = routes;
        _records = records;
        routes.OnChunkCompleted = OnChunkCompleted;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Whether a message travels in chunks.</summary>
    public bool IsLarge(EnvelopeBody body) => body.Payload.Length > Math.Max(_settings.MaxWholeBytes, Chunk.MaxBytes);

    /// <summary>Sends a message. A <see cref="SendCompleted"/> signal reports the outcome.</summary>
    public void Send(EnvelopeBody body, Turn turn)
    {
        var target = body.Target!.Value;
        if (!IsLarge(body) || target == turn.Neighbours.Table.Self)
        {
            _routes.Send(body, turn);
        }
        else if (_messages.Count + _waiting.Count + _searching.Count >= MaxMessages)
        {
            turn.Signal(new SendCompleted(body.Id, SendOutcome.Busy));
        }
        else if (turn.Neighbours.Find(target) is not null)
        {
            SendInChunks(body, isTargetKnown: true, turn);
        }
        else
        {
            // Add the message before the request goes out: a host may run the whole search synchronously.
            _searching.Add(body);
            if (!_records.Locator.Search(target, turn) && _searching.Remove(body))
                turn.Signal(new SendCompleted(body.Id, SendOutcome.Busy));
        }
    }

    /// <summary>Sends the messages that waited for the search for their target's locate record.</summary>
    public void OnLeafLocated(LocateResult located, Turn turn)
    {
        var found = _searching.FindAll(IsFound);
        _searching.RemoveAll(IsFound);

        // A route may still lead to a target whose record was not found.
        foreach (var body in found)
            SendInChunks(body, located.Found, turn);

        bool IsFound(EnvelopeBody body) => body.Target == located.Leaf;
    }

    /// <summary>Continues with messages that have paused.</summary>
    public void Advance(Turn turn)
    {
        if (NextDeadline <= turn.Now)
            SendNext(turn);
    }

    /// <summary>
    /// Records a chunk's outcome and sends further chunks. It runs inside <see cref="SendNext"/> if the router refuses a chunk at once. The
    /// chunk's message then pauses or ends, so the two methods call each other at most once for each message.
    /// </summary>
    private void OnChunkCompleted(MessageId chunk, SendOutcome chunkOutcome, Turn turn)
    {
        if (!_attempts.Remove(chunk, out var attempt))
            return;

        // The other chunks of a message that was given up may still be in flight.
        var message = attempt.Message;
        if (message.OnAttemptEnded(attempt, chunkOutcome, turn.Now) is { } outcome && _messages.Remove(message))
        {
            turn.Signal(new SendCompleted(message.Id, outcome));

            // Its target has room again: start the waiting messages that fit now.
            _waiting.RemoveAll(next => TryBegin(next.Body, next.IsTargetKnown));
        }

        SendNext(turn);
    }

    private void SendInChunks(EnvelopeBody body, bool isTargetKnown, Turn turn)
    {
        if (!TryBegin(body, isTargetKnown))
            _waiting.Add((body, isTargetKnown));

        SendNext(turn);
    }

    /// <summary>Starts to send a message, unless it would exceed the target's reassembly limit for this peer.</summary>
    private bool TryBegin(EnvelopeBody body, bool isTargetKnown)
    {
        var others = _messages.Where(message => message.Target == body.Target).Sum(message => (long)message.Length);
        if (others > 0 && others + body.Payload.Length > ChunkReceiver.MaxBytesPerOrigin(_settings))
            return false;

        _messages.Add(new LargeMessage(body) { IsTargetKnown = isTargetKnown });
        return true;
    }

    /// <summary>
    /// Sends chunks until the windows are full. The message with the fewest chunks in flight goes first, so an unresponsive target does not
    /// block the other messages.
    /// </summary>
    private void SendNext(Turn turn)
    {
        while (_attempts.Count < MaxChunks
            && _messages.Where(message => message.IsReady(turn.Now)).MinBy(message => message.InFlight) is { } next)
        {
            // Each attempt has its own id: intermediate peers may still have the previous attempt in flight, and would refuse its id.
            var (chunk, attempt) = next.TakeNextChunk(turn.Now);
            chunk = chunk with { Sequence = _nextChunk++ };
            _attempts.Add(chunk.Id, attempt);
            _routes.Send(chunk, turn);
        }

        NextDeadline = Instant.EarliestOf(_messages, message => message.ResumesAt > turn.Now ? message.ResumesAt : Instant.Never);
    }
}
