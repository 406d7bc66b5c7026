using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken.FanOut;

/// <summary>A message to broadcast, and the means to report the outcome to the caller.</summary>
internal abstract class Publication(string type, ReadOnlyMemory<byte> payload)
{
    public string Type => type;

    public ReadOnlyMemory<byte> Payload => payload;

    /// <summary>The relay's client that wrote the message, or null if the peer did.</summary>
    public string? ClientId { get; init; }

    /// <summary>
    /// Whether the publication waits in the queue without a time-out: its publisher applies back-pressure of its own, or has already told
    /// its caller that the message is on its way.
    /// </summary>
    public bool WaitsIndefinitely { get; set; }

    /// <summary>What the protocol that publishes the message needs when the peer reports it back. The peer does not read it.</summary>
    public object? Token { get; set; }

    /// <summary>
    /// How many files the caller waits for, and how long. If null, it waits only for this peer's own, if there is one.
    /// </summary>
    public (int Copies, TimeSpan Limit)? RequiredDiskCopies { get; init; }

    /// <summary>Withdraws the publication while it waits.</summary>
    public CancellationToken Cancellation { get; init; }

    /// <summary>Receives reports on how much of the message other peers have. Null if the caller wants none.</summary>
    public ProgressReporter? Progress { get; init; }

    /// <summary>The message with its sequence number, if the number was assigned on the caller's thread.</summary>
    public EnvelopeBody? NumberedMessage { get; set; }

    /// <summary>The content id under which the peer's own validator has accepted the message, or null.</summary>
    public MessageId? ContentId { get; set; }

    /// <summary>Whether the publication is the payload's only owner, so that no copy is needed.</summary>
    public bool OwnsPayload { get; set; }

    /// <summary>Returns the payload for the send buffer. A caller may reuse its memory once the call has completed.</summary>
    public ReadOnlyMemory<byte> PayloadToKeep() => OwnsPayload ? payload : payload.ToArray();

    /// <summary>
    /// Reports to the caller that the message has its sequence number and is on its way to <paramref name="sentTo"/> contacts. Thread-safe.
    /// </summary>
    public abstract void Succeed(EnvelopeBody message, int sentTo);

    /// <summary>Reports to the caller why the message may not arrive. Thread-safe.</summary>
    public abstract void Fail(Exception cause);

    /// <summary>Reports to the caller that the message was withdrawn. Thread-safe.</summary>
    public virtual void Cancel() => Fail(new OperationCanceledException(Cancellation));
}

/// <summary>A publication whose caller awaits a task.</summary>
internal abstract class Publication<TResult>(string type, ReadOnlyMemory<byte> payload) : Publication(type, payload)
{
    public Task<TResult> Task => Result.Task;

    /// <summary>Continuations run asynchronously, so that the caller's code never runs inside one of the peer's actors.</summary>
    protected TaskCompletionSource<TResult> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public sealed override void Fail(Exception cause) => Result.TrySetException(cause);

    public sealed override void Cancel() => Result.TrySetCanceled(Cancellation);
}

/// <summary>A publication whose caller needs no id, which would cost a hash.</summary>
internal sealed class PlainPublication(string type, ReadOnlyMemory<byte> payload) : Publication<Akka.Done>(type, payload)
{
    public override void Succeed(EnvelopeBody message, int sentTo) => Result.TrySetResult(Akka.Done.Instance);
}

/// <summary>A publication whose caller gets a receipt.</summary>
internal sealed class ReceiptedPublication(string type, ReadOnlyMemory<byte> payload) : Publication<BroadcastReceipt>(type, payload)
{
    public override void Succeed(EnvelopeBody message, int sentTo) => Result.TrySetResult(new BroadcastReceipt(message.Id, sentTo));
}

/// <summary>A publication whose caller waits, up to a time-out, for the number of peers reached.</summary>
internal sealed class AcknowledgedPublication(string type, ReadOnlyMemory<byte> payload, TimeSpan reachTimeout)
    : Publication<ReachKnown>(type, payload)
{
    private ReachKnown? _lowest;

    public TimeSpan ReachTimeout => reachTimeout;

    /// <summary>
    /// The payloads of several messages that are counted together, <see cref="Publication.Payload"/> being the last. The peer's own
    /// validator sees only that one, so only the command, which has none, uses this.
    /// </summary>
    public IReadOnlyList<ReadOnlyMemory<byte>>? Batch { get; init; }

    /// <summary>The number of counts that the caller still waits for: one for each pack.</summary>
    public int OpenCounts { get; set; }

    /// <summary>Does nothing: the caller keeps waiting for <see cref="OnCounted"/>.</summary>
    public override void Succeed(EnvelopeBody message, int sentTo)
    {
    }

    public void OnCounted(ReachKnown reach)
    {
        _lowest = _lowest is null
            ? reach
            : reach with { Reached = Math.Min(reach.Reached, _lowest.Reached), IsComplete = reach.IsComplete && _lowest.IsComplete };
        if (--OpenCounts == 0)
            Result.TrySetResult(_lowest);
    }
}
