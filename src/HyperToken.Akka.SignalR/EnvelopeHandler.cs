using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging;

namespace HyperToken.SignalR;

/// <summary>
/// Handles each <see cref="Envelope"/> that a hub receives from other nodes. It never waits, because one slow client would delay all other
/// clients.
/// </summary>
internal sealed class EnvelopeHandler(Backplane backplane, ClientTable clients, PendingCalls calls, IHubProtocol[] protocols, ILogger log)
{
    public const string Disconnected = "Connection disconnected.";

    private long _unreadable;

    public void Handle(object message)
    {
        try
        {
            Handle(Envelope.Read(message as byte[] ?? throw new FormatException($"The message is a {message.GetType()}.")));
        }
        catch (Exception failure)
        {
            // Only the 1st, 2nd, 4th and so on are logged, so that a faulty node cannot flood the log.
            HubMetrics.Unreadable.Add(1);
            if (long.IsPow2(++_unreadable))
                log.LogWarning(failure, "A message from another node is unreadable, and is dropped ({Count} so far)", _unreadable);
        }
    }

    private void Handle(Envelope envelope)
    {
        switch (envelope.Kind)
        {
            case EnvelopeKind.Send:
                _ = clients.QueueAsync(envelope.Target, new SerializedHubMessage(envelope.Serialized), envelope.Excluded);
                break;
            case EnvelopeKind.Invoke or EnvelopeKind.JoinGroup or EnvelopeKind.LeaveGroup:
                _ = RespondAsync(envelope);
                break;
            case EnvelopeKind.Response when envelope.Serialized is [var result]:
                calls.Find(envelope.CallId)?.Complete(result, protocols);
                break;
            case EnvelopeKind.Response:
                calls.Find(envelope.CallId)?.Complete(CompletionMessage.Empty(envelope.CallId));
                break;
            case EnvelopeKind.Cancel:
                calls.Find(envelope.CallId)?.Fail("The caller has cancelled.");
                break;
            case EnvelopeKind.Probe:
                break;
            default:
                throw new FormatException($"The message is of the unknown kind {envelope.Kind}.");
        }
    }

    private async Task RespondAsync(Envelope request)
    {
        // If the connection is gone, no response is needed: the caller's next probe detects that.
        if (clients.Find(request.Target) is not { Connection: var connection } client)
            return;

        try
        {
            var response = new Envelope(EnvelopeKind.Response, request.ReplyTo) { CallId = request.CallId };
            if (request.Kind == EnvelopeKind.Invoke)
                response = response with { Serialized = [await InvokeAsync(request, client).ConfigureAwait(false)] };
            else
                await clients.ChangeGroupAsync(request.Kind, client, request.Group).ConfigureAwait(false);

            await backplane.SendAsync(response).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // No response will be sent, and the caller waits as long as the connection exists. Closing the connection ends that wait.
            log.LogWarning(failure, "Connection {ConnectionId} is closed, because a request for it has failed", connection.ConnectionId);
            client.Close();
        }
    }

    private async Task<SerializedMessage> InvokeAsync(Envelope request, Client client)
    {
        using var call = calls.Open(request.CallId, client.Connection.ConnectionId, typeof(RawResult));
        await client.InvokeAsync(new SerializedHubMessage(request.Serialized), call.Result, CancellationToken.None).ConfigureAwait(false);

        // The wait has ended with a result or a disconnection. Fail has no effect if there is a result.
        call.Fail(Disconnected);

        var protocol = client.Connection.Protocol;
        return new SerializedMessage(protocol.Name, protocol.GetMessageBytes(await call.Result.ConfigureAwait(false)));
    }
}
