using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;

namespace HyperToken.Actors;

/// <summary>Lets a relay's page ask the application of that relay's own peer, to which no direct message leads.</summary>
internal static class OwnHandler
{
    /// <param name="handlers">The application's handlers.</param>
    /// <param name="handler">The one for the request.</param>
    /// <param name="ask">The request, whose target is this peer.</param>
    public static async Task<ReadOnlyMemory<byte>> AskAsync(RequestHandlers handlers, RequestHandler handler, PendingAsk ask)
    {
        var request = new EnvelopeBody(ask.Target, Incarnation: 0, Sequence: 0, CreatedMicros: 0, ask.Type, ask.Payload, ask.Target)
        {
            ClientId = ask.ClientId,
            Request = new RequestHeader(RequestPart.Request, TimeoutMillis: (uint)ask.Timeout.TotalMilliseconds) { Channel = ask.Channel },
        };

        // A handler that blocks must not keep the next member from being asked.
        var (part, payload) = await Task.Run(() => handlers.RunAsync(handler, new RequestReceived(request))).ConfigureAwait(false);
        ask.Complete(new RequestCompleted(request.Id, RequestExchange.FailureOf(part), payload));
        return await ask.Task.ConfigureAwait(false);
    }
}
