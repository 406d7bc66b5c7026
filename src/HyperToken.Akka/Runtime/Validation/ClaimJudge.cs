using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;

namespace HyperToken.Runtime;

/// <summary>
/// Answers a peer's <see cref="ClaimToJudge"/>. It begins the calls one at a time on the thread pool, so a validator that blocks holds up
/// neither the peer's actor nor more than one thread, and calls that await something still overlap.
/// </summary>
internal sealed class ClaimJudge(ApplicationValidator<Claim> validator, TimeSpan timeout)
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Gets the verdict. It never throws.</summary>
    public async Task<ClaimJudged> JudgeAsync(Claim claim)
    {
        if (!await _turn.WaitAsync(timeout).ConfigureAwait(false))
            return new ClaimJudged(claim, Verdict: null);

        var call = Task.Run(() => Begin(claim));
        await ((Task)call).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new ClaimJudged(claim, call.IsCompleted ? await call.ConfigureAwait(false) : null);
    }

    private Task<MessageVerdict?> Begin(Claim claim)
    {
        var call = validator.JudgeAsync(claim).AsTask();
        _turn.Release();
        return call;
    }
}
