using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>Handles the pages' requests about channels, and responds when the relay's peer has reported their outcome.</summary>
internal sealed class ChannelRequests(RelaySettings settings, PageChannelList channels, RelayCounters counters)
{
    /// <summary>The maximum number of requests to members that all pages together can have in flight.</summary>
    public const int MaxAsks = 1024;

    /// <summary>The maximum number of broadcasts that wait for room in one channel. A full one must not hold up the whole relay.</summary>
    public const int MaxUnpublished = 1024;

    /// <summary>The maximum length of the broadcasts that wait in one channel, and that of one page's requests in flight.</summary>
    public const int MaxBytesOfOne = 16 << 20;

    /// <summary>The same for all channels and pages together. A short message may still pass, unless others of its kind wait.</summary>
    private const int MaxBytes = 64 << 20, ShortBytes = 4 << 10;

    private readonly ChannelAdmission _admission = new(settings, channels, counters);
    private readonly Dictionary<ulong, Call> _broadcasts = [];
    private readonly Dictionary<ulong, Call> _asks = [];
    private long _bytes;

    /// <summary>Returns false if the message is no request about a channel. For clients without the module, none is.</summary>
    public bool TryHandle(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        if (!client.UsesJsModule
            || message.Type is not (ChannelRequest.Join or ChannelRequest.Leave or ChannelRequest.Broadcast or ChannelRequest.Ask)
            || ChannelRequest.Read(message) is not { } request)
            return false;

        var membership = client.Channels?.ByName.GetValueOrDefault(request.Name);
        if (message.Type == ChannelRequest.Join)
            Join(client, request, message.Permit, membership, turn);
        else if (message.Type == ChannelRequest.Leave)
            Leave(membership);
        else if (membership is not { Channel.IsJoined: true })
            RefuseAsInvalid(client, request, "This client has not joined this channel.");
        else if (request.Content is null)
            RefuseAsInvalid(client, request, ChannelContent.Rule);
        else if (message.Type == ChannelRequest.Ask)
            Ask(membership, request, turn);
        else
            Broadcast(membership, request, message, turn);

        return true;
    }

    /// <summary>Publishes a broadcast if the relay's validator has accepted it.</summary>
    public void OnValidated(RelayClient client, ChannelSubmission submission, RelayTurn turn)
    {
        var request = submission.Request;
        if (!submission.Broadcast.IsAccepted)
            Refuse(client, request.Call, new ChannelError(ChannelErrorCode.Refused, submission.Broadcast.Reason));
        else if (client.Channels!.ByName.GetValueOrDefault(request.Name) is { Channel.IsJoined: true, MayPublish: true } membership)
            Publish(membership, request, turn);
        else
            RefuseAsInvalid(client, request, "This client has left this channel.");
    }

    public void OnReport(ChannelReport report, RelayTurn turn)
    {
        switch (report)
        {
            case ChannelReport.Joined joined when channels.Find(joined.Seat) is { } channel:
                OnJoined(channel);
                break;
            case ChannelReport.JoinFailed failed when channels.Find(failed.Seat) is { } channel:
                OnJoinFailed(channel, failed.Error, turn);
                break;
            case ChannelReport.Received received when channels.Find(received.Seat) is { } channel:
                channels.Receive(channel, received.Body, turn.Now);
                break;
            case ChannelReport.Missed missed when channels.Find(missed.Seat) is { } channel:
                channel.Send(ChannelNotices.Missed(channel.Name, missed.Origin, missed.Count));
                break;
            case ChannelReport.Published published when Finish(published.Call) is { } call:
                OnPublished(call, published.Body);
                break;
            case ChannelReport.Answered answered when Finish(answered.Call) is { } call:
                call.Client.Send(ChannelNotices.Answer(call.Number, answered.Payload.Span), Urgency.Certain);
                break;
            case ChannelReport.CallFailed failed when Finish(failed.Call) is { } call:
                Refuse(call.Client, call.Number, failed.Error);
                break;
        }
    }

    private static void Refuse(RelayClient client, double call, ChannelError error) =>
        client.Send(ChannelNotices.Failure(call, error), Urgency.Certain);

    private static void ConfirmJoin(PageMembership membership) =>
        membership.Client.Send(ChannelNotices.Joined(membership.JoinCall, membership.MayPublish), Urgency.Certain);

    /// <summary>The relay's other pages get a broadcast only now, because a validator at the relay's own peer may refuse it.</summary>
    private static void OnPublished(Call call, EnvelopeBody body)
    {
        call.Client.Send(ChannelNotices.Published(call.Number), Urgency.Certain);
        call.Channel.Send(ChannelNotices.FromPage(call.Channel.Name, body, body.Payload.Span), except: call.Client);
    }

    private void RefuseAsInvalid(RelayClient client, ChannelRequest request, string reason)
    {
        counters.Unreadable++;
        Refuse(client, request.Call, new ChannelError(ChannelErrorCode.Invalid, reason));
    }

    private void Join(RelayClient client, ChannelRequest request, RoomPermit? permit, PageMembership? membership, RelayTurn turn)
    {
        if (_admission.TryAdmit(client, request.Name, permit, turn.Now) is { } refusal)
        {
            Leave(membership);
            Refuse(client, request.Call, refusal);
            return;
        }

        membership ??= channels.Add(client, request.Name, turn);
        membership.Permit = permit;
        membership.JoinCall = request.Call;
        if (membership.Channel.IsJoined)
            ConfirmJoin(membership);
    }

    private void Leave(PageMembership? membership)
    {
        if (membership is not null)
            channels.Remove(membership);
    }

    private void OnJoined(PageChannel channel)
    {
        channel.IsJoined = true;
        foreach (var membership in channel.Pages)
            ConfirmJoin(membership);

        channels.LeaveIfUnused(channel);
    }

    private void OnJoinFailed(PageChannel channel, ChannelError error, RelayTurn turn)
    {
        if (error.Code == ChannelErrorCode.Limit)
            counters.OverLimit += channel.Pages.Count;

        foreach (var membership in channel.Pages)
            Refuse(membership.Client, membership.JoinCall, error);

        channels.Close(channel, turn);
    }

    private void Broadcast(PageMembership membership, ChannelRequest request, ClientMessage message, RelayTurn turn)
    {
        var client = membership.Client;
        if (!membership.MayPublish)
        {
            counters.Forbidden++;
            Refuse(client, request.Call, new ChannelError(ChannelErrorCode.Forbidden, "This client may not broadcast in this channel."));
        }
        else if (client.Traits.IsValidated)
        {
            client.Submission = new ChannelSubmission(client, message, request);
        }
        else
        {
            Publish(membership, request, turn);
        }
    }

    private bool HasRoom(long usedBytes, int length) =>
        (usedBytes == 0 || usedBytes + length <= MaxBytesOfOne)
        && (_bytes == 0 || _bytes + length <= MaxBytes || usedBytes + length <= ShortBytes);

    private void RefuseAsBusy(RelayClient client, ChannelRequest request, string reason)
    {
        counters.OverLimit++;
        Refuse(client, request.Call, new ChannelError(ChannelErrorCode.Busy, reason));
    }

    private void Publish(PageMembership membership, ChannelRequest request, RelayTurn turn)
    {
        var channel = membership.Channel;
        var length = request.Content!.Json.Length;
        if (channel.Unpublished >= MaxUnpublished || !HasRoom(channel.UnpublishedBytes, length))
        {
            RefuseAsBusy(membership.Client, request, "Too many broadcasts wait for room in this channel. Broadcast again later.");
            return;
        }

        var call = channels.NextNumber();
        counters.Broadcasts++;
        channel.Unpublished++;
        channel.UnpublishedBytes += length;
        _bytes += length;
        _broadcasts.Add(call, new Call(membership.Client, channel, request.Call, length));
        turn.Output.Channels.Publish(channel.Seat, call, membership.Client.Id, request.Content);
    }

    private void Ask(PageMembership membership, ChannelRequest request, RelayTurn turn)
    {
        var client = membership.Client;
        var length = request.Content!.Json.Length;
        if (client.Channels!.Asks >= ClientChannels.MaxAsks || _asks.Count >= MaxAsks || !HasRoom(client.Channels.AskedBytes, length))
        {
            RefuseAsBusy(client, request, "Too many requests are in flight. Ask again later.");
            return;
        }

        var call = channels.NextNumber();
        client.Channels.Asks++;
        client.Channels.AskedBytes += length;
        _bytes += length;
        _asks.Add(call, new Call(client, membership.Channel, request.Call, length));
        turn.Output.Channels.Ask(membership.Channel.Seat, call, client.Id, request.Content, request.Timeout);
    }

    private Call? Finish(ulong number)
    {
        if (_asks.Remove(number, out var call))
        {
            call.Client.Channels!.Asks--;
            call.Client.Channels.AskedBytes -= call.Bytes;
        }
        else if (_broadcasts.Remove(number, out call))
        {
            call.Channel.Unpublished--;
            call.Channel.UnpublishedBytes -= call.Bytes;
            channels.LeaveIfUnused(call.Channel);
        }

        _bytes -= call?.Bytes ?? 0;
        return call;
    }

    /// <param name="Client">The page.</param>
    /// <param name="Channel">The channel.</param>
    /// <param name="Number">The number that the page has given its request.</param>
    /// <param name="Bytes">The length of its message.</param>
    private sealed record Call(RelayClient Client, PageChannel Channel, double Number, int Bytes);
}
