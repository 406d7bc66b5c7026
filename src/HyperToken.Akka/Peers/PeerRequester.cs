using Akka.Actor;
using HyperToken.Components;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Identity;

namespace HyperToken.Peers;

/// <summary>Sends requests to a peer's actors. A request fails when it times out or the peer stops. Any thread may call it.</summary>
internal sealed class PeerRequester(PeerId id, IActorRef peerActor, TimeSpan timeout, CancellationToken stopped)
{
    /// <param name="request">The request.</param>
    /// <param name="extraWait">Extends the time-out by how long the actor itself may wait for other peers.</param>
    public Task<TResponse> AskAsync<TResponse>(object request, TimeSpan extraWait = default) =>
        AskAsync<TResponse>(peerActor, request, extraWait);

    /// <summary>Asks the peer's actor, or one that stops with it.</summary>
    public async Task<TResponse> AskAsync<TResponse>(IActorRef actor, object request, TimeSpan extraWait = default)
    {
        try
        {
            var limit = extraWait == Timeout.InfiniteTimeSpan ? extraWait : timeout + extraWait;
            return await actor.Ask<TResponse>(request, limit, stopped).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            throw StoppedException();
        }
    }

    /// <summary>Sends a request to the log or the topics and awaits the response, unless they have stopped with their peer.</summary>
    public async Task AskUnlessStoppedAsync(IActorRef actor, NodeSignal request, TimeSpan extraWait = default)
    {
        try
        {
            await AskAsync<PeerRequests.Done>(actor, new ExternalSignal(request), extraWait).ConfigureAwait(false);
        }
        catch (PeerUnavailableException)
        {
            // Nothing is left to wait for.
        }
    }

    public PeerUnavailableException StoppedException() => new($"Peer {id.ShortId} has stopped.");
}
