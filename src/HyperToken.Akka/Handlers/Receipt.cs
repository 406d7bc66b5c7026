using HyperToken.Messaging.Handlers;

namespace HyperToken.Handlers;

/// <summary>The handle through which the application confirms or fails one delivery attempt. Thread-safe.</summary>
internal sealed class Receipt(Subscriber subscriber, Attempt attempt)
{
    private CancellationTokenSource? _cancellation;

    public Attempt Attempt => attempt;

    public Incoming Incoming => (Incoming)attempt.Job.Content.Target!;

    /// <summary>
    /// The gap that is being delivered, or null for a message. Read it only once: for a buffer overflow, reading closes the
    /// <see cref="OverflowCounter"/> and consumes its count.
    /// </summary>
    public SubscriptionGap? Gap =>
        attempt.Job.IsNotice ? Incoming.Content as SubscriptionGap ?? ((OverflowCounter)Incoming.Content).Close() : null;

    /// <summary>Cancelled when the attempt times out, or when the subscription has given the message to another subscriber.</summary>
    public CancellationToken Cancellation => Source.Token;

    /// <summary>Whether the subscription has cancelled the attempt.</summary>
    public bool IsCancelled => attempt.IsCancelled;

    private CancellationTokenSource Source => LazyInitializer.EnsureInitialized(ref _cancellation);

    public void Confirm() => subscriber.UpdateWorker(static (worker, attempt, now) => worker.Confirm(attempt, now), attempt);

    /// <summary>Deserializes a group's message on the subscriber's own thread. If that fails, it hands the message back.</summary>
    public bool TryRead()
    {
        if (Incoming.TryRead())
            return true;

        Decline(Outcome.Unreadable);
        OnSubscriberMovedOn();
        return false;
    }

    /// <inheritdoc cref="Worker.Decline"/>
    public void Decline(Outcome outcome) =>
        subscriber.UpdateWorker(static (worker, state, now) => worker.Decline(state.attempt, state.outcome, now), (attempt, outcome));

    /// <inheritdoc cref="Worker.OnSubscriberMovedOn"/>
    public void OnSubscriberMovedOn() =>
        subscriber.UpdateWorker(static (worker, attempt, now) => worker.OnSubscriberMovedOn(attempt, now), attempt);

    public void RestartTimeout() => subscriber.UpdateWorker(static (_, attempt, now) => Worker.RestartTimeout(attempt, now), attempt);

    /// <summary>Fails the attempt. The next one follows after <paramref name="pause"/>, or after the back-off if that is null.</summary>
    public void Fail(string cause, TimeSpan? pause) =>
        subscriber.UpdateWorker(
            static (worker, state, now) => worker.Fail(state.attempt, state.cause, state.pause, now), (attempt, cause, pause));

    public void Park(string cause) =>
        subscriber.UpdateWorker(static (worker, state, now) => worker.Park(state.attempt, state.cause, now), (attempt, cause));

    public void Cancel()
    {
        subscriber.Feeder?.ProbeAgain(this);

        // If the token is cancelled already, the handler has ignored an earlier call.
        if (Source.IsCancellationRequested && attempt.IsRunning)
        {
            subscriber.Peer.Extension.LimitLog.WarnOf(
                $"hangs {subscriber.Key}",
                $"The handler of {subscriber.Key} is still handling message {Incoming.Stamp}, although that attempt was cancelled. " +
                $"It {(attempt.HasLostSlot ? "loses" : "keeps")} its concurrency slot, and later messages with the same key wait.");
        }

        // Unlike Cancel, CancelAsync does not throw the exceptions of the application's callbacks here.
        _ = Source.CancelAsync();
    }
}
