using HyperToken.Overlay.Broadcast;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;

namespace HyperToken.Relay.Validation;

/// <summary>Calls the application's validator for one client. Each call yields a verdict in time, even if the validator hangs.</summary>
/// <param name="shared">The relay's shared state, whose settings have a validator.</param>
/// <param name="aborted">Cancelled when the client's connection is aborted.</param>
internal sealed class ValidatorCaller(SharedRelayState shared, CancellationToken aborted)
{
    /// <summary>A call that ignores its cancellation keeps its memory, and maybe a thread. One client must not use those up.</summary>
    private const int MaxOverdueCalls = 4;

    private readonly Func<ValidationRequest, CancellationToken, ValueTask<MessageVerdict>> _validator = shared.Settings.Validator!;
    private readonly TimeSpan _timeout = shared.Settings.ValidatorTimeout;
    private int _overdueCalls;

    /// <summary>Returns the validator's verdict, or <see cref="MessageVerdict.Ignore"/> if it gives none. Counts the outcome.</summary>
    public async Task<MessageVerdict> JudgeAsync(ValidationRequest request)
    {
        if (Volatile.Read(ref _overdueCalls) >= MaxOverdueCalls)
            return WithoutVerdict(ValidationOutcome.Skipped);

        var cancellation = new CancellationTokenSource();
        var call = Start(request, cancellation.Token);
        await ((Task)call).WaitAsync(_timeout, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!call.IsCompleted)
        {
            _ = AbandonAsync(call, cancellation);
            if (!aborted.IsCancellationRequested)
                shared.Peer.Extension.LimitLog.WarnOfLimit("hypertoken.relay.validator-timeout", "broadcasts and writes are refused");

            return WithoutVerdict(ValidationOutcome.TimedOut);
        }

        cancellation.Dispose();
        try
        {
            var verdict = await call.ConfigureAwait(false) ?? throw new InvalidOperationException("The validator has returned null.");
            shared.Counters.Count(OutcomeOf(verdict));
            return verdict;
        }
        catch (Exception failure)
        {
            shared.Peer.Extension.LimitLog.WarnOf(
                nameof(ValidatorCaller), $"A client's broadcast or write is refused, because the relay's validator has failed: {failure}");
            return WithoutVerdict(ValidationOutcome.Failed);
        }
    }

    private static ValidationOutcome OutcomeOf(MessageVerdict verdict) => verdict.Kind switch
    {
        VerdictKind.Accept => ValidationOutcome.Accepted,
        VerdictKind.Reject or VerdictKind.Drop => ValidationOutcome.Rejected,
        _ => ValidationOutcome.Ignored,
    };

    private Task<MessageVerdict> Start(ValidationRequest request, CancellationToken token) => Task.Factory
        .StartNew(() => _validator(request, token).AsTask(), token, TaskCreationOptions.DenyChildAttach, shared.ValidatorThreads)
        .Unwrap();

    private MessageVerdict WithoutVerdict(ValidationOutcome outcome)
    {
        shared.Counters.Count(outcome);
        return MessageVerdict.Ignore;
    }

    /// <summary>Cancels a call, and counts it as overdue until it ends. Its result no longer matters.</summary>
    private async Task AbandonAsync(Task call, CancellationTokenSource cancellation)
    {
        Interlocked.Increment(ref _overdueCalls);
        await Task.WhenAll(call, cancellation.CancelAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.Dispose();
        Interlocked.Decrement(ref _overdueCalls);
    }
}
