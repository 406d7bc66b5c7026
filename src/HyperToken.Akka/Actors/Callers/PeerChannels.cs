using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Joins channels. Any thread may call it.</summary>
internal sealed class PeerChannels(ChannelSetup setup, PeerRequester requester, PeerSender sender)
{
    private readonly UnreadPool _unread = new();

    /// <summary>Joins a channel for the application.</summary>
    /// <exception cref="ArgumentException">No channel can have the name.</exception>
    /// <exception cref="InvalidOperationException">The application has joined the channel already.</exception>
    /// <exception cref="PeerBusyException">A limit on channels is reached, here or at this leaf's supernodes.</exception>
    public Task<ChannelSeat> JoinAsync(
        string name, Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? validator, CancellationToken stop)
    {
        var timeout = setup.Settings.Peer.Broadcast.Validation.Timeout;
        var seat = new ChannelSeat(Require(name), SeatKind.Application, requester, Refusal)
        {
            Subscribers = new Subscribers(setup.Subscribers) { Unread = new UnreadMessages(_unread) },
            Validator = validator is null
                ? null
                : new(validator, timeout, setup.Runtime.LimitLog, message => $"a message of {message.Origin.ShortId} in a channel"),
        };
        return JoinAsync(seat, stop);
    }

    /// <summary>Joins a channel for a relay's pages. The peer's actor calls the recipient from the start of the join on.</summary>
    /// <inheritdoc cref="JoinAsync(string, Func{EnvelopeBody, CancellationToken, ValueTask{MessageVerdict}}?, CancellationToken)"/>
    public Task<ChannelSeat> JoinForPagesAsync(string name, IRecipient recipient, CancellationToken stop) =>
        JoinAsync(name, SeatKind.Relay, recipient, stop);

    /// <summary>Joins a channel for an operator's command, whether or not this peer is in it already.</summary>
    /// <inheritdoc cref="JoinAsync(string, Func{EnvelopeBody, CancellationToken, ValueTask{MessageVerdict}}?, CancellationToken)"/>
    public Task<ChannelSeat> JoinForOperatorAsync(string name, IRecipient? recipient, CancellationToken stop) =>
        JoinAsync(name, SeatKind.Operator, recipient, stop);

    private Task<ChannelSeat> JoinAsync(string name, SeatKind kind, IRecipient? recipient, CancellationToken stop)
    {
        var seat = new ChannelSeat(Require(name), kind, requester, Refusal)
        {
            Subscribers = new(setup.Subscribers),
            OnSkipped = kind == SeatKind.Relay ? skipped => recipient!.Deliver(skipped, hops: 1) : null,
        };
        if (recipient is not null)
            seat.Subscribers.Add(recipient);

        return JoinAsync(seat, stop);
    }

    private static string Require(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return ChannelId.FindProblem(name) is { } problem ? throw new ArgumentException(problem, nameof(name)) : name;
    }

    private async Task<ChannelSeat> JoinAsync(ChannelSeat seat, CancellationToken stop)
    {
        try
        {
            stop.ThrowIfCancellationRequested();

            // Before its node is in its cluster, a peer would find itself alone in every channel.
            await sender.Gate.PassAsync(Begin, stop).ConfigureAwait(false);
            await requester.WaitAsync(seat.Joined.Task).WaitAsync(stop).ConfigureAwait(false);
            return seat;
        }
        catch
        {
            _ = seat.DisposeAsync().AsTask();
            throw;
        }

        ChannelSeat Begin()
        {
            requester.Actor.Tell(new ChannelProtocol.Join(seat), ActorRefs.NoSender);
            return seat;
        }
    }

    private Exception? Refusal() => sender.RefusalIfExpelled() ?? setup.Publications.RefusalIfStopping();
}
