using Akka.Actor;
using Akka.Event;
using HyperToken.Components;
using HyperToken.FanOut;
using HyperToken.Messaging;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>
/// Meets the demand of a peer's <see cref="PackStream"/>, inside the peer's actor. It hands the messages in the <see cref="PublishQueue"/>
/// to the core (<see cref="PeerComponent"/>), which numbers, packs and routes them. It then pushes the resulting frames into the stream.
/// </summary>
internal sealed class Publisher(
    PeerBlueprint blueprint, PeerComponent peer, LinkBook links, IActorRef self, IPeerOutput output, ILoggingAdapter log)
    : IPeerOutput
{
    /// <summary>
    /// The approximate size of one stream element. It holds several packs, which then share one demand signal and one write.
    /// </summary>
    private const int ElementBytes = 128 << 10;

    private readonly BroadcastAdmission _admission = new(peer.MessageFactory, blueprint);
    private readonly PublishQueue _queue = blueprint.Publications;
    private readonly PeerSide _messaging = blueprint.Host.Side;
    private readonly Dictionary<MessageId, AcknowledgedPublication> _awaitingReach = [];
    private readonly Dictionary<MessageId, ProgressReporter> _progressReporters = [];
    private readonly List<(Publication Publication, EnvelopeBody Message)> _callers = [];
    private PackStream? _stream = new(self, blueprint.Clock, blueprint.Materializer);

    /// <summary>The stream's latest notice. Null before the first, and from each push until the stream responds.</summary>
    private PackStream.Notice? _lastNotice;
    private OutgoingPacks _packs = new();
    private OutgoingPacks _pushed = new();
    private bool _hasMore;

    /// <summary>Whether messages are on their way through the stream, without back-pressure.</summary>
    public bool IsFlowing => _stream is not null && (_lastNotice is null || _hasMore);

    /// <summary>Whether all of this peer's messages have been sent.</summary>
    public bool IsAllSent => _queue.Count == 0 && peer.UnsentCount == 0;

    /// <summary>Whether the queue is empty, all receivers have acknowledged, and no direct message waits its turn.</summary>
    public bool IsAllAcknowledged => _queue.Count == 0 && peer is { IsAllAcknowledged: true, HasWaitingSends: false };

    /// <summary>The time at which <see cref="Pump"/> has to be called, unless a message arrives first.</summary>
    public Instant NextDeadline => _lastNotice is PackStream.Demand ? peer.PackDueAt : Instant.Never;

    /// <summary>
    /// Whether the next stream element is full. A link that reports capacity has half of its queue free, and one element must fit into that
    /// half. The limit is a quarter, because the element's last pack may overshoot it.
    /// </summary>
    private bool IsElementFull => _packs.Bytes >= Math.Min(ElementBytes, blueprint.Settings.Link.QueueBytes / 4)
        || _packs.Count >= Math.Max(1, blueprint.Settings.Link.QueueFrames / 4);

    private PublishCapacity Capacity
    {
        get
        {
            if (_stream is null || _lastNotice is PackStream.LinksFull || _messaging.Gateway?.MayPublish == false)
                return PublishCapacity.None;

            // Messages keep their order, so one that is too long holds those behind it.
            var capacity = peer.CapacityToPublish(blueprint.Settings.Publish);
            return capacity.MaxLength is null || capacity.Admits(_queue.NextLength) ? capacity : PublishCapacity.None;
        }
    }

    /// <summary>
    /// Passes the admitted messages, whose publish calls have already completed, to the core. Call it before the actor handles any message,
    /// so that a caller's later request cannot overtake them.
    /// </summary>
    public void TakeAdmitted()
    {
        foreach (var publication in _queue.TakeAdmitted())
        {
            peer.Buffer(publication.NumberedMessage!);
            Trace(publication.NumberedMessage!);
            if (publication.ForLocalSubscribers is null)
                blueprint.Subscribers.NotifyOwnBroadcast(publication.Type, publication.NumberedMessage!.Payload);
        }
    }

    /// <summary>Takes the admitted messages, and admits no others until the next <see cref="Pump"/>.</summary>
    public void StopAdmittingAndTakeAll()
    {
        _queue.StopAdmitting();
        TakeAdmitted();
    }

    /// <summary>Records that the next pack may go to other contacts than the last one.</summary>
    public void OnNeighboursChanged() => _admission.FanOut = null;

    public void Handle(PackStream.Notice notice)
    {
        if (notice.From != _stream)
            return;

        _lastNotice = notice;
        if (notice is not PackStream.Ended ended)
            return;

        if (ended.Cause is null)
        {
            _queue.Close("The peer's stream of broadcasts has stopped, as it does when the actor system shuts down.");
            return;
        }

        log.Error(ended.Cause, "The stream of broadcasts of peer {0} has failed, and starts again. Repair delivers its last messages",
            peer.Self.Id.ShortId);
        _stream = new PackStream(self, blueprint.Clock, blueprint.Materializer);
    }

    /// <summary>
    /// Builds the next packs if the stream has demand. Call it after every actor message, because each may have freed capacity.
    /// </summary>
    public void Pump(Instant now)
    {
        if (_lastNotice is PackStream.Demand demand)
            Supply(demand, now);

        var capacity = Capacity;
        _queue.StartAdmitting(_admission, peer.IsOfflineBacklogFull ? PublishCapacity.None : capacity);

        // After a push, leave the back-pressure as it is until the stream responds: the send buffer may be full only for that moment.
        var isBackPressured = !capacity.IsAvailable;
        if (_lastNotice is not null && _queue.IsBackPressured != isBackPressured)
            _queue.SetBackPressured(isBackPressured);

        // Wake this actor only if it can send more now. Otherwise the next demand or acknowledgement wakes it.
        _hasMore = _lastNotice is PackStream.Demand && capacity.IsAvailable && !_queue.RegisterWakeUpIfEmpty(self);
        if (_hasMore)
            self.Tell(PublishQueue.ItemsAvailable.Instance);
    }

    private void Supply(PackStream.Demand demand, Instant now)
    {
        for (var left = Capacity.Messages; left > 0
            && _packs.Frames.Count == 0
            && Capacity.IsAvailable
            && _queue.TryTake(out var publication); left--)
            Publish(publication, now);

        while (!IsElementFull && peer.PackDueAt <= now)
        {
            peer.SendPack(now, this);
            _admission.FanOut = peer.LastRecipientCount;
        }

        if (_packs.Frames.Count > 0)
        {
            _lastNotice = null;
            _pushed = _packs;
            _pushed.AreLight = peer.LightAllowance > 0;
            _packs = new OutgoingPacks();
            demand.Push(_pushed);
        }

        _messaging.Flush();
        foreach (var (publication, message) in _callers)
            publication.Succeed(message, peer.LastRecipientCount);

        _callers.Clear();
    }

    private void Publish(Publication publication, Instant now)
    {
        if (peer.IsOfflineBacklogFull && TryRefuseWhileOffline(publication))
            return;

        try
        {
            if (publication is AcknowledgedPublication acknowledged)
                PublishAlone(acknowledged, now);
            else
                PublishPacked(publication, now);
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

        if (publication.ForLocalSubscribers is { } own)
            _messaging.OnOwnBroadcast(own);
        else if (publication.ReceiptForTopics is { } receipt)
            _messaging.OnBroadcastTaken(receipt);
        else if (publication.ClientId is null)
            blueprint.Subscribers.NotifyOwnBroadcast(publication.Type, publication.Payload);
    }

    /// <summary>A relay and selective topics go on: their messages have reached the receivers on this node already.</summary>
    private bool TryRefuseWhileOffline(Publication publication)
    {
        var isOfTopic = publication.Type == InternalMessageTypes.Topic;
        if (isOfTopic && publication.WaitsIndefinitely)
        {
            blueprint.Runtime.LimitLog.WarnOfLimit(
                "hypertoken.broadcast.repair.max-bytes",
                "this peer reaches no other, and keeps no further messages of selective topics until it does");
            return false;
        }

        if (publication.ClientId is not null || !(isOfTopic || InternalMessageTypes.IsForApplication(publication.Type, clientId: null)))
            return false;

        publication.Fail(new PeerBusyException(
            "The message was not published: this peer reaches no other, and has no room to keep more until it does. Raise "
            + "hypertoken.broadcast.repair.max-bytes, or set hypertoken.broadcast.keep-while-offline = off to let such messages expire."));
        return true;
    }

    private void PublishPacked(Publication publication, Instant now)
    {
        var payload = peer.MessageFactory.MayBuffer(publication.Type, publication.Payload)
            ? publication.PayloadToKeep()
            : publication.Payload;
        var message = peer.BroadcastPacked(publication.Type, payload, publication.ClientId, now, this);
        if (_messaging.AwaitCommit(message, publication.RequiredDiskCopies, isBackground: publication.WaitsIndefinitely) is { } wait)
            blueprint.Host.CommitWaits.Add(wait, publication, message);
        else
            _callers.Add((publication, message));

        Trace(message);
        if (publication.Progress is not { } reporter)
            return;

        // A call with progress reports completes only after the links have the message.
        SendAtOnce(now);
        if (peer.IsSending(message.Id))
            _progressReporters.Add(message.Id, reporter);
        else
            reporter.Update(new BroadcastProgress(message.Payload.Length, message.Payload.Length));
    }

    private void PublishAlone(AcknowledgedPublication publication, Instant now)
    {
        var (id, _) = peer.BroadcastAcknowledged(publication.Type, publication.Payload, publication.ReachTimeout, now, this);
        _awaitingReach[id] = publication;
        if (MessageTraces.IsEnabled)
            MessageTraces.RecordPublish(id, publication.Type, peer.Self.Id.ShortId);
    }

    private void Trace(EnvelopeBody message)
    {
        if (MessageTraces.IsEnabled)
            MessageTraces.RecordPublish(message.Id, message.Type, peer.Self.Id.ShortId);
    }

    /// <summary>Payloads for open links go into the stream. The peer's actor sends everything else, and dials where it has to.</summary>
    void IPeerOutput.Send(Contact to, Frame frame)
    {
        if (frame is BroadcastFrame payload && links.Find(to.Id) is { IsOpen: true } link)
        {
            blueprint.Observer?.ReportSent(payload);
            blueprint.Hops.OnSent(to, payload);
            _packs.Add(link, payload);
        }
        else
        {
            output.Send(to, frame);
        }
    }

    void IPeerOutput.Signal(PeerSignal signal) => output.Signal(signal);

    void IPeerOutput.Deliver(EnvelopeBody body, int hops) => output.Deliver(body, hops);

    /// <summary>Sends all messages that have a sequence number to the links, without waiting for the stream.</summary>
    public void SendAtOnce(Instant now)
    {
        _pushed.Send(now, output.Send);
        TakeAdmitted();
        peer.SendAllPacks(now, output);
    }

    /// <summary>
    /// Adds a failover link, over which the last pack is resent, to the links whose capacity the stream checks. A leaf would otherwise wait
    /// for a frozen supernode.
    /// </summary>
    public void WatchFailoverLink(Contact to, BroadcastFrame frame)
    {
        if (_lastNotice is PackStream.LinksFull full && _pushed.Frames[^1].Frame.Envelope == frame.Envelope
            && links.Find(to.Id) is { } link)
            full.AddLink(link);
    }

    /// <summary>Ends the stream, and fails the calls that can no longer complete. The queue stays as it is.</summary>
    public void Stop(Exception cause)
    {
        _stream?.Stop();
        _stream = null;
        _lastNotice = null;
        _queue.StopAdmitting();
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
            publication.Complete(reach);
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
}
