using System.Diagnostics;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>
/// Lets the application's calls of one kind wait their turn before they reach the peer's actor. In its mailbox they would delay the
/// responses to those that are running, which would then time out. Any thread may call it.
/// </summary>
/// <param name="kind">The calls' name in a refusal.</param>
/// <param name="maxRunning">How many run at a time.</param>
/// <param name="limits">How many may wait, and for how long.</param>
/// <param name="requester">Makes the requests. Once the peer has stopped they fail at once, which empties the queue.</param>
internal sealed class CallQueue(string kind, int maxRunning, CallSettings limits, PeerRequester requester)
{
    private readonly Lock _lock = new();
    private readonly Queue<(TaskCompletionSource<Entry> Caller, long Since)> _waiting = [];
    private int _running;
    private bool _isExpiring;

    private enum Entry
    {
        Admitted,
        TooMany,
        TooLate,
    }

    /// <summary>Makes a request when its turn has come.</summary>
    /// <inheritdoc cref="PeerRequester.AskAsync{TResponse}(object, TimeSpan)" path="/param"/>
    /// <exception cref="PeerBusyException">The request was not made: too many others wait, or it has waited for too long.</exception>
    public async Task<TResponse> AskAsync<TResponse>(object request, TimeSpan extraWait = default)
    {
        if (await EnterAsync().ConfigureAwait(false) is not Entry.Admitted and var refusal)
            throw Busy(refusal);

        try
        {
            return await requester.AskAsync<TResponse>(request, extraWait).ConfigureAwait(false);
        }
        finally
        {
            Leave();
        }
    }

    private Task<Entry> EnterAsync()
    {
        lock (_lock)
        {
            if (_running < maxRunning)
            {
                _running++;
                return Task.FromResult(Entry.Admitted);
            }

            if (_waiting.Count >= limits.MaxWaiting)
                return Task.FromResult(Entry.TooMany);

            var caller = new TaskCompletionSource<Entry>();
            _waiting.Enqueue((caller, Stopwatch.GetTimestamp()));
            if (!_isExpiring)
                _ = Task.Run(ExpireAsync);

            _isExpiring = true;
            return caller.Task;
        }
    }

    private void Leave()
    {
        lock (_lock)
        {
            if (_waiting.TryDequeue(out var next))
                ThreadPool.UnsafeQueueUserWorkItem(static caller => caller.SetResult(Entry.Admitted), next.Caller, preferLocal: false);
            else
                _running--;
        }
    }

    /// <summary>
    /// Refuses the calls that have waited too long, one after another on one thread. With a timer for each, thousands of refusals would
    /// queue up in the thread pool, ahead of the peer's own work.
    /// </summary>
    private async Task ExpireAsync()
    {
        while (TimeUntilExpiry(out var expired) is { } wait)
        {
            if (expired is null)
                await Task.Delay(wait + TimeSpan.FromMilliseconds(1)).ConfigureAwait(false);
            else
                expired.SetResult(Entry.TooLate);
        }
    }

    /// <summary>Returns how long the oldest call may still wait, and dequeues it if its time is over. Returns null if none waits.</summary>
    private TimeSpan? TimeUntilExpiry(out TaskCompletionSource<Entry>? expired)
    {
        lock (_lock)
        {
            expired = null;
            _isExpiring = _waiting.TryPeek(out var oldest);
            if (!_isExpiring)
                return null;

            var left = limits.MaxWait - Stopwatch.GetElapsedTime(oldest.Since);
            if (left <= TimeSpan.Zero)
                expired = _waiting.Dequeue().Caller;

            return left;
        }
    }

    private PeerBusyException Busy(Entry refusal) => new(refusal == Entry.TooMany
        ? $"The peer is busy: as many {kind} wait their turn as hypertoken.calls.max-waiting allows. Call again later."
        : $"The peer is busy: earlier {kind} have taken longer than hypertoken.calls.max-wait. Call again later.");
}
