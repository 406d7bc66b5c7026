using Akka.Actor;
using HyperToken.Links;
using HyperToken.Metrics;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Status;

namespace HyperToken.Peers;

/// <summary>Publishes what the application asks for as the gate lets it through, and answers each request with what became of it.</summary>
internal sealed class Publisher
{
    private readonly PeerComponent _peer;
    private readonly FanOut _fanOut;
    private readonly IReadOnlyCollection<IActorRef> _companions;
    private readonly PublishGate<(PeerRequests.Broadcast Request, IActorRef Caller)> _gate;
    private readonly PublishGate<(PeerRequests.Broadcast Request, IActorRef Caller)> _relayGate;
    private readonly Dictionary<MessageId, IActorRef> _acknowledged = [];
    private readonly Dictionary<MessageId, ProgressReports> _progress = [];

    /// <param name="peer">The peer.</param>
    /// <param name="fanOut">The links to which it sends its messages.</param>
    /// <param name="companions">Actors to tell what the application has published, such as relays.</param>
    /// <param name="settings">How many messages may wait, and for how long.</param>
    public Publisher(PeerComponent peer, FanOut fanOut, IReadOnlyCollection<IActorRef> companions, PublishSettings settings)
    {
        _peer = peer;
        _fanOut = fanOut;
        _companions = companions;
        _gate = new PublishGate<(PeerRequests.Broadcast, IActorRef)>(settings);
        _relayGate = new PublishGate<(PeerRequests.Broadcast, IActorRef)>(settings.ForPatient());
    }

    /// <summary>Whether all requests wait, however long that takes, because the peer is about to join its network.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Requests that wait.</summary>
    public int Waiting => _gate.Waiting + _relayGate.Waiting;

    /// <summary>Whether nothing waits, and nobody who was sent an own message has still to acknowledge it.</summary>
    public bool IsSettled => Waiting == 0 && _peer.OwnUnacknowledged == 0;

    /// <summary>When a request has waited too long.</summary>
    public Instant NextDeadline => IsHeld ? Instant.Never : _gate.NextDeadline;

    private FanOutLoad Load => _fanOut.Measure() with { Unacknowledged = _peer.OwnUnacknowledged, IsWindowFull = IsHeld || _peer.IsWindowFull };

    /// <summary>Publishes, makes wait, or refuses.</summary>
    /// <exception cref="ArgumentException">Type or payload is too long; nothing was published.</exception>
    public void Request(PeerRequests.Broadcast request, IActorRef caller, Instant now, IPeerOutput output)
    {
        var gate = request.IsOfRelay ? _relayGate : _gate;
        switch (gate.Enter((request, caller), Load, now))
        {
            case PublishVerdict.Publish:
                Publish(request, caller, now, output);
                break;
            case PublishVerdict.Busy:
                Refuse(caller);
                break;
        }
    }

    /// <summary>Publishes what need not wait any more, and refuses what has waited too long.</summary>
    public void Continue(Instant now, IPeerOutput output)
    {
        while (Waiting > 0 && (_gate.TryRelease(Load, out var next) || _relayGate.TryRelease(Load, out next)))
            PublishOrFail(next.Request, next.Caller, now, output);

        while (!IsHeld && _gate.TryExpire(now, out var late))
            Refuse(late.Caller);
    }

    /// <summary>Nobody waits for an answer that cannot come any more.</summary>
    public void FailAll(Status.Failure failure)
    {
        while (_gate.TryExpire(Instant.Never, out var waiting) || _relayGate.TryExpire(Instant.Never, out waiting))
            waiting.Caller.Tell(failure);
        foreach (var caller in _acknowledged.Values)
            caller.Tell(failure);
        foreach (var progress in _progress.Values)
            progress.Fail(failure.Cause);

        _acknowledged.Clear();
        _progress.Clear();
    }

    /// <summary>It is known how many peers an acknowledged broadcast has reached.</summary>
    public void Answer(ReachKnown reach)
    {
        if (_acknowledged.Remove(reach.Id, out var caller))
            caller.Tell(reach);
    }

    /// <summary>Other peers have taken over more of a large broadcast.</summary>
    public void Report(BroadcastProgressed progressed)
    {
        if (!_progress.TryGetValue(progressed.Id, out var reports))
            return;

        reports.Add(new BroadcastProgress(progressed.Bytes, progressed.Length));
        if (progressed.Bytes == progressed.Length)
            _progress.Remove(progressed.Id);
    }

    private void PublishOrFail(PeerRequests.Broadcast request, IActorRef caller, Instant now, IPeerOutput output)
    {
        try
        {
            Publish(request, caller, now, output);
        }
        catch (ArgumentException wrong)
        {
            caller.Tell(new Status.Failure(wrong));
        }
        catch (Exception crash)
        {
            // It is not among those that FailAll tells any more.
            caller.Tell(PeerApplication.Failure(crash));
            throw;
        }
    }

    private void Publish(PeerRequests.Broadcast request, IActorRef caller, Instant now, IPeerOutput output)
    {
        MessageId id = default;
        _fanOut.Begin();
        try
        {
            if (request.ReachLimit is { } limit)
            {
                id = _peer.BroadcastAcknowledged(request.Type, request.Payload, limit, now, output).Id;
                _acknowledged[id] = caller;
            }
            else
            {
                (id, var sentTo) = _peer.Broadcast(request.Type, request.Payload, now, output, request.ClientId);
                caller.Tell(new BroadcastReceipt(id, sentTo));
            }

            if (request.Progress is { } progress)
                Follow(id, request.Payload.Length, progress);

            if (MessageTraces.AreWanted)
                MessageTraces.Published(id, request.Type, _peer.Self.Id.ShortId);

            if (request.Published is { } published)
                published.Actor.Tell(published.Message);
            else if (request is { ClientId: null, Type: not (RelayComponent.MessageType or StatusQuestion.MessageType or ClaimConflict.MessageType) })
                TellCompanions(new OwnBroadcast(request.Type, request.Payload));
        }
        finally
        {
            _fanOut.End(id);
        }
    }

    /// <summary>Reports how much of a message others have taken over. Of a small one, that is all.</summary>
    private void Follow(in MessageId id, int length, ProgressReports progress)
    {
        if (_peer.IsSending(id))
            _progress.Add(id, progress);
        else
            progress.Add(new BroadcastProgress(length, length));
    }

    private void TellCompanions(OwnBroadcast own)
    {
        foreach (var companion in _companions)
            companion.Tell(own);
    }

    private void Refuse(IActorRef caller) => caller.Tell(new Status.Failure(new PeerBusyException(
        $"The peer is busy: {_gate.Waiting} earlier messages wait for its links. Publish again later.")));
}
