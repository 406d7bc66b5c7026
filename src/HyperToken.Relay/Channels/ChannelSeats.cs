using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Facade;
using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using HyperToken.Runtime;

namespace HyperToken.Relay.Channels;

/// <summary>Holds the relay's seats in its peer's channels, and tells the relay's actor each <see cref="ChannelReport"/>.</summary>
/// <param name="peer">The relay's peer.</param>
/// <param name="relay">The relay's actor, which alone calls this class.</param>
internal sealed class ChannelSeats(HyperTokenPeer peer, IActorRef relay) : IChannelOutput
{
    private readonly Dictionary<ulong, Task<ChannelSeat>> _seats = [];

    /// <summary>For each seat, the end of its latest call that passes a broadcast to the peer.</summary>
    private readonly Dictionary<ulong, Task> _submitted = [];

    public void Join(ulong seat, string name)
    {
        var joining = peer.Channels.JoinForPagesAsync(name, new Recipient(seat, this), CancellationToken.None);
        _seats.Add(seat, joining);
        _ = ReportJoinAsync(seat, joining);
    }

    public void Leave(ulong seat)
    {
        _submitted.Remove(seat);
        if (_seats.Remove(seat, out var joining))
            _ = LeaveAsync(joining);
    }

    public void LeaveAll()
    {
        foreach (var seat in _seats.Keys.ToArray())
            Leave(seat);
    }

    public void Publish(ulong seat, ulong call, string clientId, ChannelContent content)
    {
        // The relay limits the broadcasts that wait.
        var publication = new PagePublication(call, content, this) { ClientId = clientId, OwnsPayload = true, WaitsIndefinitely = true };
        _submitted[seat] = SubmitAfterAsync(_submitted.GetValueOrDefault(seat, Task.CompletedTask), _seats[seat].Result, call, publication);
    }

    public void Ask(ulong seat, ulong call, string clientId, ChannelContent content, TimeSpan timeout) =>
        _ = AskAsync(_seats[seat].Result, call, clientId, content, timeout);

    /// <summary>A seat that has joined leaves before this returns, so that a new seat for the same name finds its place free.</summary>
    private static async Task LeaveAsync(Task<ChannelSeat> joining)
    {
        await ((Task)joining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (joining.IsCompletedSuccessfully)
            await joining.Result.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The texts of other exceptions may quote the application's own, so only the log gets them.</summary>
    private static ChannelError ErrorOf(Exception failure) => failure switch
    {
        ArgumentException => new(ChannelErrorCode.Invalid, failure.Message),
        PeerBusyException or RequestException { Failure: RequestFailure.Busy } => new(ChannelErrorCode.Busy, failure.Message),
        BroadcastRejectedException { Reason: { Length: > 0 } reason } => new(ChannelErrorCode.Refused, reason),
        BroadcastRejectedException => new(ChannelErrorCode.Refused, SubmittedItem.NeutralReason),
        RequestException { Failure: RequestFailure.NoRoute } => new(ChannelErrorCode.NoMember, failure.Message),
        RequestException { Failure: RequestFailure.NoHandler } => new(ChannelErrorCode.NoHandler, failure.Message),
        RequestException { Failure: RequestFailure.TimedOut } => new(ChannelErrorCode.Timeout, failure.Message),
        RequestException { Failure: RequestFailure.Rejected } => new(ChannelErrorCode.Refused, failure.Message),
        RequestException => new(ChannelErrorCode.Failed, failure.Message),
        _ => new(ChannelErrorCode.Failed, "The relay's peer is stopping, or does not answer."),
    };

    private async Task ReportJoinAsync(ulong seat, Task<ChannelSeat> joining)
    {
        try
        {
            await joining.ConfigureAwait(false);
            Report(new ChannelReport.Joined(seat));
        }
        catch (Exception failure)
        {
            peer.Extension.LimitLog.WarnOf(nameof(ChannelSeats), $"The relay cannot join a channel for its pages. {failure.Message}");
            var error = failure is PeerBusyException ? new ChannelError(ChannelErrorCode.Limit, failure.Message) : ErrorOf(failure);
            Report(new ChannelReport.JoinFailed(seat, error));
        }
    }

    /// <summary>The application's validator of the channel may run in this call, so it must leave the relay's actor.</summary>
    private async Task SubmitAfterAsync(Task earlier, ChannelSeat seat, ulong call, PagePublication publication)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _ = PublishAsync(seat, call, publication);
    }

    private async Task PublishAsync(ChannelSeat seat, ulong call, PagePublication publication)
    {
        try
        {
            await seat.PublishAsync(publication).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            relay.Tell(new Status.Failure(failure), ActorRefs.NoSender);
            Report(new ChannelReport.CallFailed(call, ErrorOf(failure)));
        }
    }

    private async Task AskAsync(ChannelSeat seat, ulong call, string clientId, ChannelContent content, TimeSpan timeout)
    {
        try
        {
            var asking = MemberAsking.AskAsync<ReadOnlyMemory<byte>>(
                peer, seat, content.Type, content.Json, timeout, seat.Left, clientId);
            Report(new ChannelReport.Answered(call, await asking.ConfigureAwait(false)));
        }
        catch (Exception failure)
        {
            relay.Tell(RelayOutput.PeerSendFailed.Instance, ActorRefs.NoSender);
            Report(new ChannelReport.CallFailed(call, ErrorOf(failure)));
        }
    }

    private void Report(ChannelReport report) => relay.Tell(new Reported(report), ActorRefs.NoSender);

    internal sealed record Reported(ChannelReport Report) : IInternalMessage;

    /// <summary>It reports from the peer's actor, because the continuations of its task could overtake each other.</summary>
    private sealed class PagePublication(ulong call, ChannelContent content, ChannelSeats seats)
        : Publication<Akka.Done>(content.Type, content.Json)
    {
        public override void Succeed(EnvelopeBody message, int sentTo)
        {
            seats.Report(new ChannelReport.Published(call, message));
            Result.TrySetResult(Akka.Done.Instance);
        }
    }

    private sealed class Recipient(ulong seat, ChannelSeats seats) : IRecipient
    {
        public long BacklogBytes => 0;

        public void Deliver(EnvelopeBody body, int hops) => seats.Report(new ChannelReport.Received(seat, body));

        public void Tell(IPeerEvent peerEvent)
        {
            if (peerEvent is MessagesMissed missed)
                seats.Report(new ChannelReport.Missed(seat, missed.Origin, missed.Count));
            else if (peerEvent is MessagesPossiblyMissed)
                seats.Report(new ChannelReport.Missed(seat, Origin: null, Count: null));
        }

        public void Flush()
        {
        }

        /// <summary>A seat ends only when the relay has left it, or when the peer stops, and the relay with it.</summary>
        public void End()
        {
        }
    }
}
