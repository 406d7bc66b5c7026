using Akka.Actor;
using Akka.Event;
using HyperToken.FanOut;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Actors;

/// <summary>
/// Moves a peer's own broadcasts, inside its actor: from the <see cref="PublishQueue"/> into the <see cref="BroadcastOutbox"/>, and from
/// there as packs into the <see cref="PackSource"/>, as far as that has demand. It answers their callers.
/// </summary>
/// <param name="setup">The parts of the peer's actor.</param>
/// <param name="queue">The calls.</param>
/// <param name="scope">The whole network, or a channel.</param>
/// <param name="beginTurn">Begins a turn of that scope.</param>
/// <param name="protocols">Are told of each broadcast.</param>
/// <param name="owner">See <see cref="PackStream.Owner"/>.</param>
internal sealed class Publisher(
    PublisherSetup setup,
    PublishQueue queue,
    BroadcastScope scope,
    Func<Instant, Turn> beginTurn,
    PeerProtocols protocols,
    object? owner = null)
{
    private readonly BroadcastOutbox _outbox = scope.Outbox;
    private readonly BroadcastAdmission _admission = new(scope.Outbox.Messages, protocols, setup.Clock);
    private readonly PackSource _source = new(setup.Actor, owner, setup.Links, setup.Settings.Link, setup.Clock, setup.Materializer);
    private readonly Dictionary<MessageId, AcknowledgedPublication> _awaitingReach = [];
    private readonly Dictionary<MessageId, ProgressReporter> _progressReporters = [];
    private readonly List<(Publication Publication, EnvelopeBody Message)> _callers = [];
    private bool _hasMore;

    /// <summary>Whether messages are on their way through the stream, without back-pressure.</summary>
    public bool IsFlowing => _source.IsBusy || _hasMore;

    /// <summary>The number of calls that the outbox has yet to get.</summary>
    public int QueuedCount => queue.Count;

    /// <summary>The time at which <see cref="Pump"/> has to be called, unless a message arrives first.</summary>
    public Instant NextDeadline => _source.HasDemand ? _outbox.PackDueAt : Instant.Never;

    private PublishCapacity Capacity
    {
        get
        {
            if (_source.IsBlocked || protocols.HoldsPublishing)
                return PublishCapacity.None;

            // Messages keep their order, so one that is too long holds those behind it.
            var capacity = _outbox.CapacityWithin(setup.Settings.Publish);
            return capacity.MaxLength is null || capacity.Admits(queue.NextLength) ? capacity : PublishCapacity.None;
        }
    }

    /// <summary>
    /// Passes the admitted messages, whose publish calls have already completed, to the outbox. Call it before the actor handles any
    /// message, so that a caller's later request cannot overtake them.
    /// </summary>
    public void TakeAdmitted()
    {
        foreach (var publication in queue.TakeAdmitted())
        {
            _outbox.AddNumbered(publication.NumberedMessage!);
            Trace(publication.NumberedMessage!);
            OnPublished(publication, new Instant(publication.NumberedMessage!.CreatedMicros));
        }
    }

    /// <summary>Takes the admitted messages, and admits no others until the next <see cref="Pump"/>.</summary>
    public void StopAdmittingAndTakeAll()
    {
        queue.StopAdmitting();
        TakeAdmitted();
    }

    /// <summary>Records that the next pack may go to other contacts than the last one.</summary>
    public void OnNeighboursChanged() => _admission.FanOut = null;

    /// <inheritdoc cref="PackSource.TryCarry"/>
    public bool TryCarry(Contact to, Frame frame) => _source.TryCarry(to, frame);

    public void Handle(PackStream.Notice notice)
    {
        if (!_source.TryAccept(notice) || notice is not PackStream.Ended ended)
            return;

        if (ended.Cause is null)
        {
            queue.Close("The peer's stream of broadcasts has stopped, as it does when the actor system shuts down.");
            return;
        }

        setup.Log.Error(ended.Cause, "The stream of broadcasts of peer {0} has failed, and starts again. Repair delivers its last messages",
            setup.PeerName);
        _source.Restart();
    }

    /// <summary>
    /// Builds the next packs if the stream has demand. Call it after every actor message, because each may have freed capacity.
    /// </summary>
    public void Pump(Instant now)
    {
        if (_source.HasDemand)
            Supply(now);

        var capacity = Capacity;
        queue.StartAdmitting(_admission, _outbox.IsOfflineBacklogFull ? PublishCapacity.None : capacity);

        // After a push, leave the back-pressure as it is until the stream responds: the send buffer may be full only for that moment.
        var isBackPressured = !capacity.IsAvailable;
        if (!_source.IsBusy && queue.IsBackPressured != isBackPressured)
            queue.SetBackPressured(isBackPressured);

        // Wake this actor only if it can send more now. Otherwise the next demand or acknowledgement wakes it.
        _hasMore = _source.HasDemand && capacity.IsAvailable && !queue.RegisterWakeUpIfEmpty(setup.Actor);
        if (_hasMore)
            setup.Actor.Tell(queue.WakeUp);
    }

    /// <summary>
    /// Sends all messages that have a sequence number to the links, without waiting for demand. It precedes whatever must not overtake
    /// them: a direct message, the closing of a link, the peer's end, and the reply to a call with progress reports.
    /// </summary>
    public void SendAtOnce(Instant now)
    {
        _source.SendPushed(now, setup.Output.Send);
        TakeAdmitted();
        _outbox.SendAllPacks(beginTurn(now));
    }

    /// <summary>Ends the stream, and fails the calls that can no longer complete. The queue stays as it is.</summary>
    public void Stop(Exception cause)
    {
        _source.Stop();
        _hasMore = false;
        queue.StopAdmitting();
        foreach (var (publication, _) in _callers)
            publication.Fail(new PeerUnavailableException($"The message may or may not arrive. {cause.Message}", cause.InnerException));

        foreach (var publication in _awaitingReach.Values)
            publication.Fail(cause);

        foreach (var reporter in _progressReporters.Values)
            reporter.Fail(cause);

        _callers.Clear();
        _awaitingReach.Clear();
        _progressReporters.Clear();
    }

    /// <summary>Reports to the caller of an acknowledged broadcast how many peers it has reached.</summary>
    public void ReportReach(ReachKnown reach)
    {
        if (_awaitingReach.Remove(reach.Id, out var publication))
            publication.OnCounted(reach);
    }

    /// <summary>Reports to the caller of a large broadcast how much of it other peers have received.</summary>
    public void ReportProgress(BroadcastProgressed progressed)
    {
        if (!_progressReporters.TryGetValue(progressed.Id, out var reporter))
            return;

        reporter.Update(new BroadcastProgress(progressed.Bytes, progressed.Length));
        if (progressed.Bytes == progressed.Length)
            _progressReporters.Remove(progressed.Id);
    }

    private void Supply(Instant now)
    {
        _source.BeginElement();

        // A call with progress reports completes only after the links have the message.
        var mustReachLinks = false;
        var left = Capacity.Messages;
        while (left-- > 0 && _source.IsElementEmpty && Capacity.IsAvailable && queue.TryTake(out var next))
        {
            Publish(next, now);
            mustReachLinks |= next.Progress is not null;
        }

        while (!_source.IsElementFull && _outbox.PackDueAt <= now)
        {
            _outbox.SendPack(beginTurn(now));
            _admission.FanOut = _outbox.LastRecipientCount;
        }

        // Channels share their links with each other and with the whole network, and a busy one must not hold up the quiet ones.
        var isQuiet = setup.Features.ChannelsIfStarted is not null && _source.TryCountAsQuiet(now);
        _source.Push(areLight: isQuiet || _outbox.LightAllowance > 0);
        if (mustReachLinks)
            SendAtOnce(now);

        protocols.Flush();
        foreach (var (publication, message) in _callers)
            publication.Succeed(message, _outbox.LastRecipientCount);

        _callers.Clear();
    }

    private void Publish(Publication publication, Instant now)
    {
        // Only a caller can be refused. A protocol's own messages go on, as do those that this node's receivers have already.
        if (_outbox.IsOfflineBacklogFull && publication is { WaitsIndefinitely: false, ClientId: null }
            && InternalMessageTypes.HasApplicationContent(publication.Type))
        {
            publication.Fail(new PeerBusyException(
                "The message was not published: this peer reaches no other, and has no room to keep more until it does. Raise "
                + "hypertoken.broadcast.repair.max-bytes, or set hypertoken.broadcast.keep-while-offline = off to let such messages "
                + "expire."));
            return;
        }

        try
        {
            if (publication is AcknowledgedPublication acknowledged)
                PublishCounted(acknowledged, beginTurn(now));
            else
                PublishPacked(publication, beginTurn(now));
        }
        catch (ArgumentException invalid)
        {
            publication.Fail(invalid);
            return;
        }
        catch (Exception crash)
        {
            // The publication has left the queue and may not be in the pack yet, so nothing else would answer its caller.
            publication.Fail(PeerRequestHandler.CrashResponse(crash).Cause);
            throw;
        }

        OnPublished(publication, now);
    }

    private void OnPublished(Publication publication, Instant now)
    {
        if (publication.ContentId is { } contentId)
            scope.Router.MarkContentSeen(contentId, now);

        protocols.OnOwnBroadcast(publication);
    }

    private void PublishPacked(Publication publication, Turn turn)
    {
        var payload = _outbox.Messages.MayBuffer(publication.Type, publication.Payload) ? publication.PayloadToKeep() : publication.Payload;
        var message = _outbox.Add(publication.Type, payload, publication.ClientId, turn);
        if (!protocols.TryDeferReply(publication, message))
            _callers.Add((publication, message));

        Trace(message);
        if (publication.Progress is not { } reporter)
            return;

        if (_outbox.IsSending(message.Id))
            _progressReporters.Add(message.Id, reporter);
        else
            reporter.Update(new BroadcastProgress(message.Payload.Length, message.Payload.Length));
    }

    private void PublishCounted(AcknowledgedPublication publication, Turn turn)
    {
        // In a channel, the first answer may be that of a carrier, which says nothing about the members.
        var ids = publication.Batch is { } batch
            ? _outbox.SendCounted(publication.Type, batch, publication.ReachTimeout, isImpatient: owner is null, turn)
            : [_outbox.SendAlone(publication.Type, publication.Payload, turn, publication.ReachTimeout)];
        publication.OpenCounts = ids.Count;
        foreach (var id in ids)
        {
            _awaitingReach[id] = publication;
            if (BroadcastTraces.IsEnabled)
                BroadcastTraces.RecordPublish(id, publication.Type, setup.PeerName);
        }
    }

    private void Trace(EnvelopeBody message)
    {
        if (BroadcastTraces.IsEnabled)
            BroadcastTraces.RecordPublish(message.Id, message.Type, setup.PeerName);
    }
}
