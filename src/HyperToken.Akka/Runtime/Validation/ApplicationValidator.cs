using HyperToken.Common;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Runtime;

/// <summary>Calls the application's validator, limits its time, and logs its failures. Any thread may call it.</summary>
internal sealed class ApplicationValidator<TSubject>(
    Func<TSubject, CancellationToken, ValueTask<MessageVerdict>> validate, TimeSpan timeout, LimitLog limitLog,
    Func<TSubject, string> describe)
{
    /// <summary>Returns the verdict, or null if there is none in time. It never throws.</summary>
    public ValueTask<MessageVerdict?> JudgeAsync(TSubject message) => JudgeAsync(message, new CancellationTokenSource());

    /// <summary>Judges one of several messages that share their time-out.</summary>
    /// <param name="message">The message.</param>
    /// <param name="stop">
    /// Is cancelled at the time-out. It gets no timer, which would cost more than most calls, and needs no disposal.
    /// </param>
    public ValueTask<MessageVerdict?> JudgeAsync(TSubject message, CancellationTokenSource stop)
    {
        try
        {
            var call = validate(message, stop.Token);
            return call.IsCompleted
                ? ValueTask.FromResult<MessageVerdict?>(Require(call.Result))
                : AwaitAsync(call.AsTask(), message, stop);
        }
        catch (Exception failure)
        {
            return ValueTask.FromResult<MessageVerdict?>(OnFailed(failure, message));
        }
    }

    /// <summary>Says in words why a message was not accepted.</summary>
    public string Describe(MessageVerdict? verdict) => verdict?.Kind switch
    {
        VerdictKind.Reject => $"The validator has rejected the message: {verdict.Reason}",
        VerdictKind.Drop => "The validator has dropped the message.",
        VerdictKind.Ignore => "The validator cannot judge the message now.",
        VerdictKind.Failure => $"The validator has failed: {verdict.Cause?.Message}",
        _ => $"The validator has given no verdict within {timeout.TotalSeconds} s.",
    };

    private static MessageVerdict Require(MessageVerdict? verdict) =>
        verdict ?? throw new InvalidOperationException("The validator has returned null.");

    private async ValueTask<MessageVerdict?> AwaitAsync(Task<MessageVerdict> call, TSubject message, CancellationTokenSource stop)
    {
        await ((Task)call).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!call.IsCompleted)
        {
            // Unlike Cancel, CancelAsync does not throw the exceptions of the application's callbacks here.
            _ = stop.CancelAsync();
            return null;
        }

        try
        {
            return Require(await call.ConfigureAwait(false));
        }
        catch (Exception failure)
        {
            return OnFailed(failure, message);
        }
    }

    private MessageVerdict OnFailed(Exception failure, TSubject message)
    {
        limitLog.WarnOf(typeof(TSubject).Name, failure, $"The validator has failed on {describe(message)}.");
        return MessageVerdict.Failure with { Cause = failure };
    }
}
