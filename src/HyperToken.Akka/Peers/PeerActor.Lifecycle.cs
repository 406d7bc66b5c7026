using Akka.Actor;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Overlay.Peer;

namespace HyperToken.Peers;

/// <content>Starting, supervising, restarting and leaving.</content>
internal sealed partial class PeerActor
{
    private const string HasLeft = "The peer has left its network, so nobody would get the message.";
    private const int MaxChildRestarts = 10;
    private static readonly TimeSpan ChildRestartWindow = TimeSpan.FromSeconds(10);

    /// <summary>Restarts a child that crashes. A child that keeps crashing stops, which restarts this peer.</summary>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(MaxChildRestarts, ChildRestartWindow, static _ => Directive.Restart);

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _blueprint.Clock);
        _endpoint = _blueprint.Network.Listen(_peer.Self, Self, _blueprint.Observer);
        _endpoint.SelfChanged(_peer.Self);
        _table = Context.Watch(Context.ActorOf(PropsOf<RoutingTableActor>(_blueprint, _book), "routing-table"));
        _transport = Context.Watch(Context.ActorOf(PropsOf<TransportActor>(_blueprint, _endpoint, _book), "transport"));
        _links = new PeerLinks(_blueprint, _book, _endpoint, _transport, this, HyperTokenExtension.For(Context.System).Limits, _log);
        Parts.OnPeerStarted(_blueprint, Self, _book, onLogStarted: () => _peer.OnLogStarted(_blueprint.Clock.Now, this));
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _isRestarting = true;
        _blueprint.Memory.Claims = _peer.KeptClaims;
        _blueprint.Memory.Subscribers.Flush();
        _application.FailAll(reason);
        Parts.OnPeerCrashed(PeerApplication.Failure(reason).Cause);
        _departure.Fail(PeerApplication.Failure(reason));
        if (_blueprint.Network.TryFind(_blueprint.Self.Id, out var self))
            self.BeginRestart();

        base.PreRestart(reason, message);
    }

    /// <summary>Restores the saved state before any message is handled, and rejoins, because the crash has closed all links.</summary>
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        var memory = _blueprint.Memory;
        foreach (var subscriber in memory.Subscribers.Actors)
            Context.Watch(subscriber);

        _now = _blueprint.Clock.Now;
        _peer.Handle(new SnapshotPublished(memory.Table), _now, this);
        if (_rejoin.Contacts is { } contacts)
            _peer.Join(contacts, _now, this);

        PassOnSignals();
        _timer.Arm(_peer.NextDeadline);
    }

    /// <summary>Releases the peer's id, unless the actor restarts.</summary>
    protected override void PostStop()
    {
        if (_isRestarting)
            return;

        var reason = $"Peer {_blueprint.Self.Id.ShortId} has stopped.";
        _blueprint.Memory.Publications.Close(reason);
        _publisher.Stop(new PeerUnavailableException(reason));
        if (_blueprint.Memory.Publications.Count + _peer.Unsent is > 0 and var unsent)
            _log.Warning("Peer {0} has stopped without leaving, and {1} of its messages were not sent", _peer.Self.Id.ShortId, unsent);

        Parts.Log?.FailAll(new PeerUnavailableException($"The message may or may not arrive. {reason}"));
        _application.Stop();
        _blueprint.Network.Release(_blueprint.Self.Id);
        _blueprint.Memory.Stop();
    }

    /// <summary>Avoids the overload that takes an expression, which would be interpreted again for every lookup.</summary>
    private static Props PropsOf<TActor>(params object[] arguments)
        where TActor : ActorBase => Akka.Actor.Props.Create<TActor>(arguments).WithDeploy(Deploy.Local).WithDispatcher(HyperTokenSettings.Dispatcher);

    private void StartRole()
    {
        _role = Context.Watch(Context.ActorOf(PropsOf<SupernodeRoleActor>(_blueprint, _book), "supernode-role"));
        _role.Tell(new SignalMessage(new SnapshotPublished(_peer.Neighbours.Table)));
    }

    private void Leave(IActorRef caller)
    {
        _blueprint.Memory.Publications.Close(HasLeft);
        _publisher.TakeAdmitted();
        _peer.Leave(_now, this);
        _links.HasLeft = true;
        _publisher.Stop(new PeerUnavailableException(HasLeft));
        _transport.Tell(new TransportActor.Drain(caller));
    }
}
