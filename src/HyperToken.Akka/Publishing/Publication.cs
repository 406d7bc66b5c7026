using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wiring;
using HyperToken.Peers;

namespace HyperToken.Publishing;

/// <summary>A message that somebody wants broadcast, and the way to report to that caller what became of it.</summary>
internal abstract class Publication(string type, ReadOnlyMemory<byte> payload)
{
    public string Type => type;

    public ReadOnlyMemory<byte> Payload => payload;

    /// <summary>The relay's client that wrote the message, or null if the peer did.</summary>
    public string? ClientId { get; init; }

    /// <summary>
    /// Whether it waits as long as it takes. Messages of a relay do, because its clients wait with them. So does the broadcast of a
    /// selective topic, whose subscribers have the object already.
    /// </summary>
    public bool IsPatient { get; set; }

    /// <summary>
    /// The signal that the topics get once the message is published, in order with the broadcasts that arrive from others.
    /// </summary>
    public NodeSignal? Echo { get; set; }

    /// <summary>How many log files the caller waits for, and how long. If null, it waits only for this peer's own, if there is one.</summary>
    public (int Copies, TimeSpan Limit)? OnDisk { get; init; }

    /// <summary>Hears how much of the message other peers have received; null if nobody wants to know.</summary>
    public ProgressReports? Progress { get; init; }

    /// <summary>The message with its number, if it got that in its caller's thread.</summary>
    public EnvelopeBody? Message { get; set; }

    /// <summary>Whether nobody else has the payload, so that it needs no copy.</summary>
    public bool OwnsPayload { get; set; }

    /// <summary>Returns the payload for the send buffer. A caller may use its own memory again once its call has ended.</summary>
    public ReadOnlyMemory<byte> PayloadToKeep() => OwnsPayload ? payload : payload.ToArray();

    /// <summary>Reports to the caller that the message has its number and is on its way to so many contacts. Any thread may call it.</summary>
    public abstract void Succeed(EnvelopeBody message, int sentTo);

    /// <summary>Reports to the caller why the message may not arrive. Any thread may call it.</summary>
    public abstract void Fail(Exception cause);
}

/// <summary>A publication whose caller awaits a task.</summary>
internal abstract class Publication<TResult>(string type, ReadOnlyMemory<byte> payload) : Publication(type, payload)
{
    public Task<TResult> Task => Result.Task;

    /// <summary>The caller's code must not go on inside an actor of the peer.</summary>
    protected TaskCompletionSource<TResult> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public sealed override void Fail(Exception cause) => Result.TrySetException(cause);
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

/// <summary>A publication whose caller waits to hear how many peers it has reached, for a limited time.</summary>
internal sealed class AcknowledgedPublication(string type, ReadOnlyMemory<byte> payload, TimeSpan limit) : Publication<ReachKnown>(type, payload)
{
    public TimeSpan Limit => limit;

    /// <summary>The caller goes on waiting for <see cref="Reached"/>.</summary>
    public override void Succeed(EnvelopeBody message, int sentTo)
    {
    }

    public void Reached(ReachKnown reach) => Result.TrySetResult(reach);
}
