using Akka.Actor;
using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>
/// Connects a channel that this peer has joined with its <see cref="ChannelSeat"/>s. Their broadcasts take the same way as those for the
/// whole network, through a queue and a stream of the channel's own. It outlives the crashes of the peer's actor, which alone calls it,
/// except for <see cref="Submit"/>.
/// </summary>
internal sealed class ChannelHost : IPeerProtocol
{
    private readonly ChannelSetup _setup;
    private readonly Action<ChannelHost> _onChanged;
    private readonly PeerProtocols _protocols = new();
    private volatile OwnValidation? _ownValidation;
    private ValidatorLoop? _validator;
    private ValidationHost _validation = null!;
    private PeerPort _peer = null!;

    /// <param name="seat">The first seat.</param>
    /// <param name="setup">The peer.</param>
    /// <param name="onChanged">Asks for <see cref="EndTurn"/>.</param>
    public ChannelHost(ChannelSeat seat, ChannelSetup setup, Action<ChannelHost> onChanged)
    {
        _setup = setup;
        _onChanged = onChanged;
        _protocols.Attach(this);
        Id = seat.Id;
        Name = seat.Name;
        Queue = new PublishQueue(setup.Settings.Publish) { WakeUp = new ChannelProtocol.WakeUp(this) };
    }

    public ChannelId Id { get; }

    public string Name { get; }

    public List<ChannelSeat> Seats { get; } = [];

    public PublishQueue Queue { get; }

    /// <summary>Null until the first seat has joined.</summary>
    public ChannelScope? Scope { get; private set; }

    /// <summary>Null until the first broadcast, because a stream takes an actor.</summary>
    public Publisher? Publisher { get; private set; }

    /// <summary>The callers that await a list of members.</summary>
    public List<IActorRef> Listers { get; } = [];

    public long Published { get; private set; }

    /// <summary>Queues a broadcast, once the validator has accepted it. Any thread may call it.</summary>
    public void Submit(Publication publication)
    {
        if (_ownValidation is { } validation)
            validation.Submit(publication);
        else
            Queue.Add(publication);
    }

    /// <summary>Joins the channel in a new incarnation of the peer, with the messages that an earlier one had.</summary>
    public void OnPeerStarted(PeerPort peer)
    {
        _peer = peer;
        Scope = peer.Channels.Join(Id, hasValidator: _validator is not null, peer.BeginTurn(), Scope?.Memory);
        OnSeatsChanged();
        if (!Queue.RegisterWakeUpIfEmpty(peer.Actor))
            peer.Actor.Tell(Queue.WakeUp);

        // A crash may have swallowed the validator's wake-up.
        TakeVerdicts();
    }

    public void Add(ChannelSeat seat, PeerPort peer)
    {
        Seats.Add(seat);
        seat.Host = this;
        if (seat.Validator is { } validator)
        {
            var maxWaiting = _setup.Settings.Peer.Broadcast.Validation.MaxWaiting;
            _ownValidation = new OwnValidation(_setup.Self.Id, validator, maxWaiting, Queue);
            _validator = new ValidatorLoop(validator, maxWaiting, _setup.Clock, seat.Left) { WakeUp = Queue.WakeUp };
        }

        OnPeerStarted(peer);
    }

    public void Remove(ChannelSeat seat)
    {
        Seats.Remove(seat);
        seat.Subscribers.End();
        if (seat.Validator is not null)
        {
            _ownValidation = null;
            _validator = null;
        }

        OnSeatsChanged();
    }

    /// <summary>Sends the messages whose calls have completed, fails all others, and leaves the channel.</summary>
    public void Leave(string reason)
    {
        Queue.Close(reason);
        SendAtOnce();
        Stop(new PeerUnavailableException(reason));
        _peer.Channels.Run(Scope!, _peer.BeginTurn(), Scope!.Leave);
    }

    public void SendAtOnce()
    {
        StartPublisherIfNeeded();
        Publisher?.SendAtOnce(_setup.Clock.Now);
    }

    /// <summary>Ends the stream, and fails the calls that wait for the peer's actor.</summary>
    public void Stop(Exception cause)
    {
        Publisher?.Stop(cause);
        Publisher = null;
        Listers.ForEach(caller => caller.Tell(new Status.Failure(cause)));
        Listers.Clear();
    }

    public void OnWakeUp()
    {
        TakeVerdicts();
        StartPublisherIfNeeded();
        _onChanged(this);
    }

    /// <summary>Returns false if the channel has no validator that could answer a request for verdicts.</summary>
    public bool TryValidate(PeerSignal signal)
    {
        if (signal is ValidationWanted && _validator is null)
            return false;

        _validation.Handle(signal);
        return true;
    }

    public void Deliver(EnvelopeBody body, int hops, ChannelSeat? except = null)
    {
        var isForApplication = InternalMessageTypes.IsForApplication(body.Type, body.ClientId);
        foreach (var seat in Seats)
        {
            if (!isForApplication)
                seat.OnSkipped?.Invoke(body);
            else if (seat != except)
                seat.Subscribers.Deliver(body, hops);
        }

        _onChanged(this);
    }

    public void Tell(IPeerEvent peerEvent)
    {
        Seats.ForEach(seat => seat.Subscribers.Tell(peerEvent));
        _onChanged(this);
    }

    /// <summary>Lets the publisher make its next pack, and flushes the deliveries.</summary>
    public void EndTurn()
    {
        if (Publisher is { } publisher)
        {
            var turn = Scope!.BeginTurn(_peer.BeginTurn());
            publisher.TakeAdmitted();
            publisher.Pump(turn.Now);
            _peer.Channels.EndTurn(Scope, turn);
        }

        Seats.ForEach(seat => seat.Subscribers.Flush());
    }

    /// <summary>Takes the placeholder of a message that the validator has declined.</summary>
    bool IPeerProtocol.OnDelivered(in DeliveredMessage delivery)
    {
        Deliver(delivery.Message, delivery.Hops);
        return true;
    }

    /// <summary>Only notes the message's number for <see cref="IPeerProtocol.OnOwnBroadcast"/>.</summary>
    bool IPeerProtocol.TryDeferReply(Publication publication, EnvelopeBody message)
    {
        publication.NumberedMessage = message;
        return false;
    }

    void IPeerProtocol.OnOwnBroadcast(Publication publication)
    {
        if (publication.Token is not ChannelSeat author)
            return;

        Published++;
        if (Seats.Count > 1)
            Deliver(publication.NumberedMessage ?? Unnumbered(publication), hops: 1, except: author);
    }

    /// <summary>The outbox does not tell the number of an acknowledged broadcast.</summary>
    private EnvelopeBody Unnumbered(Publication publication) =>
        new(_setup.Self.Id, Incarnation: 0, Sequence: 0, _setup.Clock.Now.Micros, publication.Type, publication.Payload);

    private void StartPublisherIfNeeded()
    {
        if (Publisher is not null || Queue.Count == 0)
            return;

        var scope = Scope!;
        Publisher = new Publisher(_peer.Publishing, Queue, scope.Broadcasts, _ => scope.BeginTurn(_peer.BeginTurn()), _protocols, this);
        scope.OnTurnEnded = () => _onChanged(this);
    }

    private void OnSeatsChanged()
    {
        var publishing = _peer.Publishing;
        _validation = new ValidationHost(
            $"{publishing.PeerName} in the channel '{Name.ReplaceLineEndings(" ")}'", _setup.Settings.Peer.Broadcast.Validation, _validator,
            _protocols, _peer.Actor, _setup.Runtime.LimitLog, publishing.Log);
        Scope!.IsListed = Seats.Exists(seat => seat.IsApplication);
        Scope.UseValidator(_validator is not null);
    }

    private void TakeVerdicts() => _validator?.TakeAnswers(answer => _peer.Signal(new ChannelValidated(Id, answer)));
}
