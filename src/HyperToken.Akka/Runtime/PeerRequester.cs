using Akka.Actor;
using HyperToken.Overlay.Identity;

namespace HyperToken.Runtime;

/// <summary>Sends requests to a peer's actors. A request fails when it times out or the peer stops. Any thread may call it.</summary>
internal sealed class PeerRequester(PeerId id, IActorRef peerActor, TimeSpan timeout, CancellationToken stopped)
{
    public IActorRef Actor => peerActor;

    /// <summary>Cancelled when the peer has stopped permanently.</summary>
    public CancellationToken Stopped => stopped;

    /// <param name="request">The request.</param>
    /// <param name="extraWait">Extends the time-out by how long the actor itself may wait for other peers.</param>
    public Task<TResponse> AskAsync<TResponse>(object request, TimeSpan extraWait = default) =>
        AskAsync<TResponse>(peerActor, request, extraWait);

    /// <summary>Asks the peer's actor, or one that stops with it.</summary>
    public async Task<TResponse> AskAsync<TResponse>(IActorRef actor, object request, TimeSpan extraWait = default)
    {
        try
        {
            return await actor.Ask<TResponse>(request, LimitWith(extraWait), stopped).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            throw StoppedException();
        }
    }

    /// <summary>Makes a call to the log or the topics, and waits until they call back.</summary>
    /// <inheritdoc cref="AskAsync{TResponse}(object, TimeSpan)" path="/param[@name='extraWait']"/>
    public Task<TResponse> CallAsync<TResponse>(Action<Action<TResponse>> call, TimeSpan extraWait = default)
    {
        var answer = new TaskCompletionSource<TResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        call(response => answer.TrySetResult(response));
        return WaitAsync(answer.Task, LimitWith(extraWait));
    }

    /// <inheritdoc cref="CallAsync{TResponse}"/>
    public Task CallAsync(Action<Action> call, TimeSpan extraWait = default) =>
        CallAsync<bool>(answer => call(() => answer(true)), extraWait);

    /// <summary>Like <see cref="CallAsync"/>, for a call that has nothing left to do once the peer has stopped.</summary>
    public async Task CallUnlessStoppedAsync(Action<Action> call, TimeSpan extraWait = default)
    {
        try
        {
            await CallAsync(call, extraWait).ConfigureAwait(false);
        }
        catch (PeerUnavailableException)
        {
            // Nothing is left to wait for.
        }
    }

    /// <summary>Waits for a task that the peer's actor completes.</summary>
    public Task WaitAsync(Task answer) => WaitAsync(answer, timeout);

    public PeerUnavailableException StoppedException() => new($"Peer {id.ShortId} has stopped.");

    private TimeSpan LimitWith(TimeSpan extraWait) => extraWait == Timeout.InfiniteTimeSpan ? extraWait : timeout + extraWait;

    private async Task<TResponse> WaitAsync<TResponse>(Task<TResponse> answer, TimeSpan limit)
    {
        await WaitAsync((Task)answer, limit).ConfigureAwait(false);
        return await answer.ConfigureAwait(false);
    }

    private async Task WaitAsync(Task answer, TimeSpan limit)
    {
        try
        {
            await answer.WaitAsync(limit, stopped).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new AskTimeoutException($"Peer {id.ShortId} has not answered within {limit.TotalSeconds} s.");
        }
        catch (OperationCanceledException)
        {
            throw StoppedException();
        }
    }
}
