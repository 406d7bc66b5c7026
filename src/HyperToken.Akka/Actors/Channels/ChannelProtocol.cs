using Akka.Actor;
using Akka.Event;
using HyperToken.FanOut;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Wire;

namespace HyperToken.Actors;

/// <summary>Connects this peer's channels with the core's <see cref="ChannelExchange"/>, inside the peer's actor.</summary>
internal sealed class ChannelProtocol(ChannelSetup setup) : IPeerProtocol
{
    private readonly Dictionary<ChannelId, ChannelHost> _hosts = [];
    private readonly Dictionary<ChannelId, (ChannelHost Host, IActorRef Caller)> _leaving = [];
    private readonly ChannelLosses _losses = new(setup);

    // A peer may have thousands of channels, so each turn ends only for those that it has concerned.
    private readonly HashSet<ChannelHost> _changed = [];
    private readonly HashSet<ChannelHost> _lingering = [];
    private ChannelHost? _current;

    private PeerPort _peer = null!;
    private int _applicationSeats;
    private int _relaySeats;
    private bool _hasLeft;

    public ChannelSetup Setup => setup;

    /// <summary>The time at which a pack that waits for more messages is due.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_lingering, static host => host.Publisher?.NextDeadline ?? Instant.Never);

    /// <summary>Whether the signals of this turn have given a channel further work.</summary>
    public bool HasWork => _changed.Count > 0;

    public IEnumerable<Publisher> Publishers => _hosts.Values.Select(host => host.Publisher).OfType<Publisher>();

    public void OnPeerStarted(PeerPort peer)
    {
        _peer = peer;
        foreach (var host in _hosts.Values)
            host.OnPeerStarted(peer);
    }

    /// <inheritdoc cref="PackSource.TryCarry"/>
    public bool TryCarry(Contact to, ChannelFrame frame) => _hosts.GetValueOrDefault(frame.Channel)?.Publisher?.TryCarry(to, frame) == true;

    public void OnNotice(PackStream.Notice notice)
    {
        if (notice.From.Owner is not ChannelHost { Publisher: { } publisher } host)
            return;

        publisher.Handle(notice);
        OnChanged(host);
    }

    public bool TryHandle(object message, IActorRef sender, Instant now)
    {
        switch (message)
        {
            case WakeUp { Host: var host }:
                if (host.Seats.Count > 0)
                    host.OnWakeUp();
                return true;
            case Join join:
                OnJoin(join.Seat);
                return true;
            case Leave leave:
                OnLeave(leave.Seat, sender);
                return true;
            case ListMembers list:
                OnListMembers(list.Seat, sender);
                return true;
            default:
                return false;
        }
    }

    public void OnSignal(PeerSignal signal)
    {
        if (signal is ChannelLeft left)
            OnLeft(left.Channel, left.Unconfirmed);
        else if (signal is ChannelSignal scoped && !(_hosts.TryGetValue(scoped.Channel, out var host) && TryHandle(host, scoped)))
            AcceptAll(scoped);
    }

    /// <summary>Runs the publishers and flushes the deliveries of the channels that the turn has concerned.</summary>
    public void Pump(Instant now)
    {
        if (_lingering.Count > 0)
            _changed.UnionWith(_lingering.Where(host => !(host.Publisher?.NextDeadline > now)));

        while (_changed.Count > 0)
        {
            _current = _changed.First();
            _changed.Remove(_current);
            _current.EndTurn();
            if (_current.Publisher?.NextDeadline < Instant.Never)
                _lingering.Add(_current);
            else
                _lingering.Remove(_current);
        }

        _current = null;
    }

    /// <inheritdoc cref="Publisher.SendAtOnce"/>
    public void SendAtOnce()
    {
        foreach (var host in _hosts.Values.Where(host => host.Publisher is not null || host.Queue.Count > 0))
        {
            host.SendAtOnce();
            OnChanged(host);
        }
    }

    public object? Report() => _peer.ChannelsIfStarted is { } channels ? ChannelsReport.Of(channels, _hosts.Values) : null;

    public void OnPeerLeft()
    {
        _hasLeft = true;
        foreach (var host in _hosts.Values)
            host.Queue.Close("The peer has left its network, so nobody would get the message.");

        SendAtOnce();
    }

    public void OnPeerCrashed(Exception cause)
    {
        foreach (var host in _hosts.Values)
            host.Stop(cause);
        foreach (var (host, _) in _leaving.Values.ToArray())
            OnLeft(host.Id, ChannelMembership.UnconfirmedIn(host.Scope!.Broadcasts.Outbox));
    }

    public void OnPeerStopped(string reason)
    {
        foreach (var host in _hosts.Values)
        {
            host.Queue.Close(reason);
            host.Stop(new PeerUnavailableException(reason));
            host.Seats.ForEach(seat => seat.Subscribers.End());
            host.Seats.ForEach(seat => _ = seat.DisposeAsync().AsTask());
        }
    }

    private void OnChanged(ChannelHost host)
    {
        if (host != _current)
            _changed.Add(host);
    }

    private void OnJoin(ChannelSeat seat)
    {
        var host = _hosts.GetValueOrDefault(seat.Id);
        if (RefusalOf(seat, host) is { } refusal)
        {
            seat.Joined.TrySetException(refusal);
            return;
        }

        // The new seat goes on sending the messages that an earlier one waits for.
        OnLeft(seat.Id, unconfirmed: 0);
        host ??= new ChannelHost(seat, setup, OnChanged);
        _hosts[seat.Id] = host;
        CountSeat(seat, 1);
        host.Add(seat, _peer);
    }

    private Exception? RefusalOf(ChannelSeat seat, ChannelHost? host)
    {
        var limits = setup.Settings.Peer.Channels;
        if (_hasLeft)
            return new PeerUnavailableException("The peer has left its network.");
        if (seat.Kind != SeatKind.Operator && host?.Seats.Exists(other => other.Kind == seat.Kind) == true)
            return new InvalidOperationException($"This peer is in the channel '{seat.Name}' already. Use that, or leave it first.");
        if (seat.IsApplication && _applicationSeats >= limits.MaxJoined)
            return new PeerBusyException($"The peer is in {limits.MaxJoined} channels. Leave one or raise hypertoken.channels.max-joined.");
        if (seat.Kind == SeatKind.Relay && _relaySeats >= limits.MaxCarried)
            return new PeerBusyException($"This relay carries {limits.MaxCarried} channels. Raise hypertoken.channels.max-carried.");

        return null;
    }

    private void CountSeat(ChannelSeat seat, int change)
    {
        if (seat.IsApplication)
            _applicationSeats += change;
        else if (seat.Kind == SeatKind.Relay)
            _relaySeats += change;
    }

    private void OnLeave(ChannelSeat seat, IActorRef caller)
    {
        var host = seat.Host;
        if (host?.Seats.Contains(seat) != true || RemoveSeat(host, seat))
            caller.Tell(new ChannelLeft(seat.Id, Unconfirmed: 0));
        else
            _leaving[seat.Id] = (host, caller);
    }

    /// <summary>Returns whether the peer stays in the channel for another seat.</summary>
    private bool RemoveSeat(ChannelHost host, ChannelSeat seat)
    {
        host.SendAtOnce();
        host.Remove(seat);
        CountSeat(seat, -1);
        if (host.Seats.Count > 0)
        {
            OnChanged(host);
            return true;
        }

        host.Leave($"This peer has left the channel '{host.Name}', so the message was not published.");
        _hosts.Remove(host.Id);
        return false;
    }

    private void OnLeft(ChannelId channel, int unconfirmed)
    {
        if (!_leaving.Remove(channel, out var leaving))
            return;

        if (unconfirmed > 0)
        {
            _peer.Publishing.Log.Warning(
                "Peer {0} has left the channel '{1}' although {2} of its messages were not acknowledged. They may be lost",
                _peer.Publishing.PeerName, leaving.Host.Name.ReplaceLineEndings(" "), unconfirmed);
        }

        leaving.Caller.Tell(new ChannelLeft(channel, unconfirmed));
    }

    private void OnListMembers(ChannelSeat seat, IActorRef caller)
    {
        if (seat.Host is not { Scope: { } scope } host || !host.Seats.Contains(seat))
        {
            caller.Tell(new Status.Failure(seat.RefusalIfLeft()));
            return;
        }

        host.Listers.Add(caller);
        _peer.Channels.Run(scope, _peer.BeginTurn(), scope.Role.ListMembers);
    }

    private bool TryHandle(ChannelHost host, ChannelSignal signal)
    {
        switch (signal)
        {
            case ChannelDelivery delivery:
                Observe(delivery);
                host.Deliver(delivery.Body, delivery.Hops);
                break;
            case ChannelJoined:
                host.Seats.ForEach(seat => seat.Joined.TrySetResult());
                break;
            case ChannelRefused refused:
                OnRefused(host, refused);
                break;
            case MembersListed listed:
                host.Listers.ForEach(caller => caller.Tell(listed));
                host.Listers.Clear();
                break;
            case ScopedSignal { Signal: ReachKnown reach }:
                host.Publisher?.ReportReach(reach);
                break;
            case ScopedSignal scoped when _losses.EventOf(scoped.Signal, host) is { } loss:
                host.Tell(loss);
                break;
            case ScopedSignal { Signal: TooLongReceived or RefusedAsTooLong } scoped:
                _peer.Signal(scoped.Signal);
                break;
            case ScopedSignal scoped:
                return host.TryValidate(scoped.Signal);
        }

        return true;
    }

    private void Observe(ChannelDelivery delivery)
    {
        if (!InternalMessageTypes.IsForApplication(delivery.Body.Type, delivery.Body.ClientId))
            return;

        _peer.Observer?.Delivered(delivery.Body, delivery.Hops);
        if (BroadcastTraces.IsEnabled)
            BroadcastTraces.RecordReceive(delivery.Body, delivery.Hops, _peer.Publishing.PeerName);
    }

    /// <summary>A join fails at once. A member that has lost its carrier stays, and the core keeps asking.</summary>
    private void OnRefused(ChannelHost host, ChannelRefused refused)
    {
        var reason = $"No supernode of this leaf carries the channel '{host.Name.ReplaceLineEndings(" ")}'. " + (refused.AreFull
            ? "Leave other channels, or raise hypertoken.channels.max-carried and max-carried-per-leaf at the supernodes."
            : "They run a release without channels: update them.");
        foreach (var seat in host.Seats.ToArray())
        {
            if (seat.Joined.TrySetException(new PeerBusyException(reason)))
                RemoveSeat(host, seat);
            else
                setup.Runtime.LimitLog.WarnOf(nameof(ChannelRefused), reason);
        }
    }

    /// <summary>A channel whose validator has left is only carried, and a carrier passes everything on.</summary>
    private void AcceptAll(ChannelSignal signal)
    {
        if (signal is ScopedSignal { Signal: ValidationWanted request })
            _peer.Signal(new ChannelValidated(signal.Channel, new(request, [.. request.Messages.Select(_ => MessageVerdict.Accept)])));
    }

    internal sealed record Join(ChannelSeat Seat) : IProtocolMessage;

    internal sealed record Leave(ChannelSeat Seat) : IProtocolMessage;

    internal sealed record ListMembers(ChannelSeat Seat) : IProtocolMessage;

    /// <summary>A channel's queue has messages, or its validator verdicts.</summary>
    internal sealed record WakeUp(ChannelHost Host) : IProtocolMessage;
}
