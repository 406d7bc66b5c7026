using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>
/// Passes the application's own broadcasts through its validator, and queues the accepted ones in the order of their calls. Any thread may
/// call it.
/// </summary>
internal sealed class OwnValidation(PeerId self, ApplicationValidator<EnvelopeBody> validator, int maxWaiting, PublishQueue queue)
{
    private readonly Lock _lock = new();
    private Task _last = Task.CompletedTask;
    private int _waiting;
    private long _refused;

    /// <summary>The number of broadcasts whose calls have failed here.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    public void Submit(Publication publication)
    {
        if (Volatile.Read(ref _waiting) >= maxWaiting)
        {
            Refuse(publication, new PeerBusyException($"The peer is busy: {maxWaiting} earlier messages wait for its validator."));
            return;
        }

        // The message gets its number and its time only once it is accepted.
        var call = validator.JudgeAsync(new EnvelopeBody(
            self, Incarnation: 0, Sequence: 0, CreatedMicros: 0, publication.Type, publication.Payload, ClientId: publication.ClientId));
        if (call.IsCompleted && Volatile.Read(ref _waiting) == 0)
        {
            Finish(publication, call.Result);
            return;
        }

        lock (_lock)
        {
            Interlocked.Increment(ref _waiting);
            _last = FinishAfterAsync(_last, publication, call);
        }
    }

    private async Task FinishAfterAsync(Task earlier, Publication publication, ValueTask<MessageVerdict?> call)
    {
        var verdict = await call.ConfigureAwait(false);
        await earlier.ConfigureAwait(false);
        Finish(publication, verdict);
        Interlocked.Decrement(ref _waiting);
    }

    private void Finish(Publication publication, MessageVerdict? verdict)
    {
        if (verdict?.Kind != VerdictKind.Accept)
        {
            Refuse(publication, new BroadcastRejectedException(validator.Describe(verdict), verdict?.Reason, verdict?.Cause));
            return;
        }

        publication.ContentId = verdict.ContentIdFor(publication.Type);
        queue.Add(publication);
    }

    private void Refuse(Publication publication, Exception cause)
    {
        Interlocked.Increment(ref _refused);
        publication.Fail(cause);
    }
}
