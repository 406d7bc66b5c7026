using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Routes each message of this relay's clients: to a request handler, to one receiver (a <i>letter</i>), or as a broadcast.
/// </summary>
internal sealed class ClientRouter(
    RelaySettings settings,
    ClientList clients,
    RoomList rooms,
    RoomRequests requests,
    MemberRequests members,
    ClaimRequests claims,
    ChannelRequests channels,
    JsModuleRequests jsModule,
    TokenExpiry tokens,
    LetterReceiver letters,
    OverlaySender overlay,
    RelayCounters counters)
{
    /// <summary>The type of the message in which the original project's client presents a credential to its relay.</summary>
    private const string AdmissionType = "admission";

    /// <summary>Answers an unreadable message with an error.</summary>
    public void Refuse(RelayClient client, MessageFormat format, string error)
    {
        counters.Unreadable++;
        NoteFormat(client, format);
        client.Send(ServerNotices.Error(error), Urgency.Certain);
    }

    /// <summary>Processes a client's message.</summary>
    public void OnMessage(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        counters.Received++;
        NoteFormat(client, message.Format);
        if (message.Renewal is { } renewal)
            tokens.Renew(client, renewal, turn.Now);
        else if (IsAdmission(client, message))
            counters.Admissions++;
        else
            HandleOrQueue(client, message, turn);
    }

    /// <summary>Resolves pending room requests, and then handles the messages that were queued behind them.</summary>
    public void ResolveRoomRequests(RelayTurn turn) =>
        requests.ResolvePending(turn.Now, (client, message) => HandleOrQueue(client, message, turn));

    /// <summary>Passes on what the validator has accepted, and tells the client of the rest.</summary>
    public void OnValidated(RelayClient client, Submission submission, RelayTurn turn)
    {
        if (submission is ChannelSubmission inChannel)
        {
            channels.OnValidated(client, inChannel, turn);
            return;
        }

        // A member loses its room when it enters again over another connection. It then resends what the relay lacks.
        if (client.Audience != submission.Audience)
            counters.Forbidden++;
        else if (submission is WriteSubmission writes)
            members.OnValidated(client, writes, turn);
        else
            BroadcastAccepted(client, (BroadcastSubmission)submission, turn);
    }

    /// <summary>
    /// Such a message must reach nobody. It gets no answer either, because the client would hand an error to its application. For pages and
    /// server code, the type has no meaning.
    /// </summary>
    private static bool IsAdmission(RelayClient client, ClientMessage message) =>
        message.Type == AdmissionType && !client.UsesJsModule && !client.Traits.IsInProcess;

    /// <summary>
    /// Records the format that a client uses. A client that has sent a binary message also receives binary messages, if the
    /// relay is configured for them.
    /// </summary>
    private void NoteFormat(RelayClient client, MessageFormat format)
    {
        if (format == MessageFormat.Binary)
            client.Format = settings.Codec;
    }

    /// <summary>Handles a message, or queues it while the client waits for a room.</summary>
    private void HandleOrQueue(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        if (client.PendingRoomRequest is not { } pending)
            Handle(client, message, turn);
        else if (!pending.TryQueueMessage(message))
            counters.MeanwhileDropped++;
    }

    private void Handle(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        if (settings.HasRooms && (requests.TryHandle(client, message, turn.Now) || members.TryHandle(client, message, turn)))
            return;
        if (claims.TryHandle(client, message, turn) || channels.TryHandle(client, message, turn)
            || jsModule.TryHandle(client, message, turn.Now))
            return;

        if (ServerNotices.IsReserved(message.Type))
        {
            counters.Forged++;
            client.Send(ServerNotices.Error($"Only the relay says '{message.Type}'."), Urgency.Certain);
        }
        else if (client.Traits.IsValidated && message is { IsSignal: true, TargetPeerId: not null })
        {
            // Only hypertoken.js heeds the welcome. Other clients would connect directly, and broadcast past the validator.
            counters.Forbidden++;
        }
        else if (message.TargetPeerId is { } target)
        {
            SendTo(target, client, message, turn);
        }
        else if (message.IsSignal && (client.Member is null || message.Post is null))
        {
            // WebRTC signalling needs a target. A signal sent as a room member's post is broadcast anyway: posts are numbered, so
            // dropping one would leave a gap.
            counters.Unaddressable++;
        }
        else if (client.Permit?.MayPublish == false || client.Audience is null)
        {
            // A client has no audience while it is neither in a room nor in the lobby.
            counters.Forbidden++;
            client.Send(ServerNotices.Error("This client may not broadcast here."), Urgency.Certain);
        }
        else if (client.Traits.IsValidated && !BroadcastSubmission.IsExempt(client, message))
        {
            client.Submission = new BroadcastSubmission(client, message);
        }
        else
        {
            Broadcast(client, message, turn);
        }
    }

    private void SendTo(string target, RelayClient client, ClientMessage message, RelayTurn turn)
    {
        var letter = new Letter { Target = target, Client = client.Id, Room = client.Room ?? "" };
        if (client.Member is { } member)
        {
            // The target may be a member's id. Translate it to that member's current client id, which changes when it moves to another
            // relay. A page without the member list cannot do that itself.
            letter.Target = rooms.Find(client.Room!)!.Members.Find(target)?.Address ?? target;
            letter.Author = member.Id;
            letter.User = member.User;
        }

        // A client that is nowhere may still send to itself: pages use such an echo in room requests and as a keep-alive.
        if (client.Audience is null && target != client.Id)
            counters.Forbidden++;
        else if (clients.Find(letter.Target) is { } receiver)
            letters.Deliver(letter, message, receiver);
        else
            overlay.Send(letter, client, message, turn);
    }

    private void BroadcastAccepted(RelayClient client, BroadcastSubmission submission, RelayTurn turn)
    {
        foreach (var refused in submission.Broadcasts.Where(broadcast => !broadcast.IsAccepted))
            client.Send(ServerNotices.BroadcastRefused(refused.Reason, refused.Type), Urgency.Certain);

        if (submission.Remainder() is { } remainder)
            Broadcast(client, remainder, turn);
    }

    private void Broadcast(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        counters.Broadcasts++;
        if (client.Member is not null)
        {
            members.Broadcast(client, message, turn);
            return;
        }

        var forwarded = message.From(client.Id);

        // Both calls skip the clients that the sender has already reached over WebRTC, and return how many those were.
        counters.Direct += client.Room is { } code
            ? rooms.Find(code)!.DeliverToAll(forwarded, Urgency.Broadcast, except: client, message.DirectPeerIds)
            : rooms.Lobby.Send(forwarded, Urgency.Broadcast, except: client, message.DirectPeerIds);
        overlay.Publish(client, message, place: null, turn);
    }
}
