using HyperToken.Messaging.Log;
using HyperToken.Messaging.Parts;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Services;

/// <summary>
/// Runs the log and topic components next to a peer, and routes signals between them according to <see cref="NodeWiring"/>. Each component
/// starts when it is first needed, as in a live node.
/// </summary>
internal sealed class SimulatedComponents(SimulatedService service, SimulatedProcess process, MessageMemory memory) : INodeOutput
{
    private readonly Queue<NodeSignal> _forPeer = [];
    private readonly TimeSpan _logClockOffset = process.Node.ClockOffset + (service.Now - Instant.Zero);
    private readonly MemoryStore? _store = process.Node.Store;
    private (LogComponent Component, Mailbox Mailbox, LogGateway Gateway)? _log;
    private (TopicComponent Component, Mailbox Mailbox)? _topics;
    private ClusterMembersChanged? _members;
    private DrainingChanged? _draining;
    private List<EnvelopeBody>? _received;

    public Instant NextDeadline => Instant.Min(_log?.Mailbox.NextDeadline ?? Instant.Never, _topics?.Mailbox.NextDeadline ?? Instant.Never);

    public WatchedStore DurableStore => field ??= new WatchedStore(service, process, _store ?? new MemoryStore());

    public LogComponent? Log => _log?.Component;

    public TopicComponent? Topics => _topics?.Component;

    /// <summary>The time by the log's clock.</summary>
    public Instant LogTime => process.LocalNow + _logClockOffset;

    public int LogTimerRuns => _log?.Mailbox.TimerRuns ?? 0;

    private ServiceNode Node => process.Node;

    public LogGateway StartLog()
    {
        if (_log is { } running)
            return running.Gateway;

        var context = new LogContext(
            process.Contact,
            Node.IsClusterMember ? process.Address : "",
            service.LogSettings with { NodeName = Node.Name, DurableTopics = process.DurableTopics },
            service.PeerSettings,
            this)
        {
            ClockOffset = _logClockOffset,
            Now = LogTime,
            StartedAt = Instant.Zero + _logClockOffset,
            IsPrivateNetwork = true,
            DurableMemory = DurableStore,
            HasResult = static caller => caller.Target is Publication { IsAccepted: true } or Publication { Failure: not null },
            KeyOf = (subscriber, body) =>
                ((SubscriberInstance)subscriber.Target!).KeyOf(service.Processes[body.Origin].Application.PublicationOf(body)!),
        };
        _store?.Open();
        _store?.Durable = DurableStore;
        var (log, feed) = (new LogComponent(context, _store), new LogFeed(memory, process.LocalNow, _logClockOffset));
        feed.Restore(log.ReadOwnRecent(), process.LocalNow);
        _log = (log, CreateMailbox(log), new LogGateway(process.Contact.Id, feed, _store is null ? null : memory, this));
        process.LifeCycle.Update(log.Measure());
        if (_draining is not null)
            Signal(_draining);
        return _log.Value.Gateway;
    }

    public TopicComponent StartTopics()
    {
        if (_topics is { } running)
            return running.Component;

        var self = new TopicNode(process.Contact.Id, session: null)
        {
            Incarnation = (ulong)LogTime.Micros,
            Name = $"{process.History}",
            ClusterAddress = Node.IsClusterMember ? process.Address : "",
        };
        var context = new TopicContext(process.Contact, self, service.PeerSettings, service.LogSettings, this) { Now = process.LocalNow };
        var topics = new TopicComponent(context, process.Application, hasFile: _store is not null);
        _topics = (topics, CreateMailbox(topics));
        return topics;
    }

    public void Signal(NodeSignal signal)
    {
        var to = NodeWiring.AddresseesOf(signal);
        _members = signal as ClusterMembersChanged ?? _members;
        _draining = signal as DrainingChanged ?? _draining;
        if (to.HasFlag(NodePart.Peer))
            _forPeer.Enqueue(signal);
        if (to.HasFlag(NodePart.Log))
            _log?.Mailbox.Post(signal, process.LocalNow);
        if (to.HasFlag(NodePart.Topics))
            _topics?.Mailbox.Post(signal, process.LocalNow);
        if (to.HasFlag(NodePart.Application))
            process.Application.Handle(signal);
    }

    public void OnLinked(SimulatedProcess other) => Signal(LinkedSignalFor(other));

    public void OnUnlinked(SimulatedProcess other)
    {
        Signal(new NeighbourUnlinked(other.Contact.Id));
        Signal(new NeighbourGone(other.Contact.Id));
    }

    public void OnFrame(PeerId from, Frame frame, int bytes)
    {
        if (frame is LogFrame log)
        {
            StartLog().OnFrame(from, log, bytes);
            return;
        }

        StartTopics();
        Signal(new PacketArrived(from, ((SessionFrame)frame).Packet));
    }

    public void OnBroadcast(EnvelopeBody message)
    {
        if (_topics is not null)
            (_received ??= []).Add(message);
    }

    /// <summary>
    /// Runs after each input of the process. Passes the received broadcasts to the components, and executes their requests to the peer.
    /// </summary>
    public void EndTurn()
    {
        if (_received is not null)
            Signal(new BroadcastsReceived(_received));

        _received = null;
        do
        {
            while (_forPeer.TryDequeue(out var signal))
                Execute(signal);

            process.Application.ResumePending();
        }
        while (_forPeer.Count > 0 && !process.HasEnded);

        _log?.Gateway.Flush();
    }

    public void Advance()
    {
        _log?.Mailbox.Advance(process.LocalNow);
        _topics?.Mailbox.Advance(process.LocalNow);
    }

    /// <summary>Closes the log after the peer's goodbye. A live log sees the links close before it is closed itself.</summary>
    public Holding[] CloseLog()
    {
        if (Log is not { } log)
            return [];

        log.Handle(new PeerLeft(), process.LocalNow);
        foreach (var other in process.Links.Open)
            log.Handle(new NeighbourUnlinked(other.Contact.Id), process.LocalNow);

        log.Advance(process.LocalNow);
        return log.Close();
    }

    private void Execute(NodeSignal signal)
    {
        _log?.Gateway.Handle(signal);
        switch (signal)
        {
            case SendLogFrame send
                when service.Processes[send.To] is { Node.SupportsLog: true } other && process.Links.Open.Contains(other):
                process.Links.Send(other.Contact, ApplyTampering(send.Frame));
                break;
            case SendPacket send when process.Links.TryLink(service.Processes[send.To]):
                process.Links.Send(service.Processes[send.To].Contact, new SessionFrame(send.Packet));
                break;
            case Connect connect:
                Dial(service.Processes[connect.To.Id]);
                break;
            case ConnectToMember member:
                Dial(service.Processes.Values.Last(each => each.Address == member.Node));
                break;
            case FindDirectory find:
                process.Peer.FindNode(find.Target, process.LocalNow);
                break;
            case LogRequest request:
                StartLog().Flush();
                Signal(request.Request);
                break;
            case GetRetainedBroadcasts:
                Signal(new RetainedBroadcastsListed(memory.RecentEnvelopes()));
                break;
            case BroadcastObject or DiskWaitEnded or LogHandedOver:
                process.Application.Handle(signal);
                break;
        }
    }

    private void Dial(SimulatedProcess other) => process.DoAfter(Node.Latency, () => process.Links.TryLink(other));

    private LogFrame ApplyTampering(LogFrame frame)
    {
        if (Node.Tamper is not { } tamper)
            return frame;

        var message = frame.Message.Clone();
        tamper(message);
        return new LogFrame(message);
    }

    private Mailbox CreateMailbox(INodeComponent component)
    {
        var mailbox = new Mailbox(component);

        // A component that starts late has missed the signals about the open links and the cluster members.
        var missed = process.Links.Open.Select<SimulatedProcess, NodeSignal?>(LinkedSignalFor).Append(_members).OfType<NodeSignal>();
        foreach (var signal in missed)
            mailbox.Post(signal, process.LocalNow);

        return mailbox;
    }

    private NeighbourLinked LinkedSignalFor(SimulatedProcess other) =>
        new(other.Contact, Node.IsClusterMember && other.Node.IsClusterMember ? other.Address : null,
            other.Node.SupportsLog ? LinkAbilities.All : LinkAbilities.Packs);
}
