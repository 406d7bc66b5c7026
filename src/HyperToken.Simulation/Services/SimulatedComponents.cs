using HyperToken.Messaging;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Services;

/// <summary>Runs the <see cref="MessagingNode"/> of one process, and gives it a clock, links and a store.</summary>
internal sealed class SimulatedComponents : IPeerHost, ILogHost, ITopicHost, IMailbox<PeerSide>
{
    private readonly SimulatedService _service;
    private readonly SimulatedProcess _process;
    private readonly MemoryStore? _store;
    private readonly Queue<Action<PeerSide>> _forPeer = [];
    private Mailbox<LogComponent>? _log;
    private Mailbox<TopicComponent>? _topics;
    private bool _hasLeft;

    public SimulatedComponents(SimulatedService service, SimulatedProcess process, PeerSettings settings, MessageMemory memory)
    {
        _service = service;
        _process = process;
        _store = process.Node.Store;
        Messages = memory;
        var logSettings = service.LogSettings with { NodeName = process.Node.Name, DurableTopics = process.DurableTopics };
        var setup = new NodeSetup(process.Contact, settings, logSettings)
        {
            ClusterAddress = process.Node.IsClusterMember ? process.Address : "",
            SelectiveTopics = service.IsSelective ? [">"] : [],
            IsPrivateNetwork = true,
            Disk = _store is null ? null : new DiskWatch(DiskState.Log, "log.db"),
            ClockOffset = process.Node.ClockOffset + (service.Now - Instant.Zero),
        };
        Node = new MessagingNode(setup, this);
    }

    public MessagingNode Node { get; }

    public MessageMemory Messages { get; }

    public Instant Now => _process.LocalNow;

    public Instant NextDeadline => Instant.Min(_log?.NextDeadline ?? Instant.Never, _topics?.NextDeadline ?? Instant.Never);

    public WatchedStore DurableStore => field ??= new WatchedStore(_service, _process, _store ?? new MemoryStore());

    public LogComponent? Log => _log?.Component;

    public TopicComponent? Topics => _topics?.Component;

    /// <summary>The time by the log's clock.</summary>
    public Instant LogTime => Now + Node.Setup.ClockOffset;

    public int LogTimerRuns => _log?.TimerRuns ?? 0;

    IMailbox<PeerSide> IPeerHost.Mailbox => this;

    IEnumerable<PeerId> IPeerHost.Linked => _process.Links.Open.Select(other => other.Contact.Id);

    private SimulatedApplication Application => _process.Application;

    public void Steer(SteeringRequest request) => Node.TellLogThroughPeer(log => log.Steer(request));

    /// <summary>Blocks the log in the middle of a turn. It finishes that turn afterwards, and takes the old time for the present.</summary>
    public void HangDisk(TimeSpan length)
    {
        if (_log is not { IsBlocked: false } log || Node.Setup.Disk is not { } disk)
            return;

        var began = Now;
        var operation = disk.Begin(began);
        log.IsBlocked = true;
        _process.DoAfter(length, () =>
        {
            operation.Dispose();
            log.IsBlocked = false;
            log.Component.Advance(began);
            log.Component.Flush();
        });
    }

    /// <summary>Runs after each input of the process.</summary>
    public void EndTurn()
    {
        do
        {
            while (_forPeer.TryDequeue(out var call))
                call(Node.Peer);

            Application.ResumePending();
        }
        while (_forPeer.Count > 0 && !_process.HasEnded);

        Node.Peer.EndTurn();
    }

    public void Advance()
    {
        _log?.Advance();
        _topics?.Advance();
    }

    /// <summary>Closes the log after the peer's goodbye. A live log sees the links close before it is closed itself.</summary>
    public Holding[] CloseLog()
    {
        if (_log is not { IsBlocked: false, Component: var log })
            return [];

        _hasLeft = true;
        Node.Peer.OnPeerLeft();
        foreach (var other in _process.Links.Open)
            Node.Peer.OnLinkChanged(other.Contact.Id);

        Node.Peer.Flush();
        _log.RunCalls();
        log.Advance(Now);
        return log.Close();
    }

    public void Post(params IReadOnlyList<Action<PeerSide>> calls)
    {
        foreach (var call in calls)
            _forPeer.Enqueue(call);
    }

    public void Warn(string subject, string message)
    {
        if (Application.Warnings.Add(message))
            _service.WriteTrace(_process.History, message);
    }

    Neighbour? IPeerHost.Describe(PeerId id)
    {
        var other = _service.Processes[id];
        if (!IsLinkedTo(other))
            return null;

        var address = _process.Node.IsClusterMember && other.Node.IsClusterMember ? other.Address : null;
        var abilities = LinkAbilities.All | (other.Node.IsClusterMember ? MessagingWire.DurableProxy : LinkAbilities.None);
        return new Neighbour(other.Contact, address, abilities, new Link(this, other))
        {
            DurableTopics = other.Components.Node.Setup.Announced.ForHello(),
        };
    }

    IMailbox<LogComponent> IPeerHost.StartLog()
    {
        _store?.Open();
        var log = Node.CreateLog(this, _store, DurableStore, Now);
        _process.LifeCycle.Update(log.Measure());
        return _log = new Mailbox<LogComponent>(log, _process);
    }

    IMailbox<TopicComponent> IPeerHost.StartTopics() =>
        _topics = new Mailbox<TopicComponent>(Node.CreateTopics(this, incarnation: (ulong)LogTime.Micros, Now), _process);

    void IPeerHost.Send(PeerId to, LogFrame frame) => TrySend(_service.Processes[to], frame);

    void IPeerHost.Connect(Contact to) => Dial(_service.Processes[to.Id]);

    /// <summary>A simulated publisher calls the peer itself, so nothing waits between them.</summary>
    void IPeerHost.TakeAdmitted()
    {
    }

    void IPeerHost.OnDiskWaitEnded(DiskWait wait, Exception? failure) => Application.OnDiskWaitEnded(wait, failure);

    void IPeerHost.OnMembersChanged(IReadOnlyList<Partner> members) => _process.LifeCycle.SetMembers(members);

    void IPeerHost.OnLogHandedOver() => _process.Stopping.OnLogHandedOver();

    void ILogHost.ConnectToMember(string node) => Dial(_service.Processes.Values.Last(each => each.Address == node));

    void ILogHost.FindDirectory(PeerId target) => Post(_ => _process.Peer.FindNode(target, Now));

    void ILogHost.OnPublishEnded(IDurableCall call, DurableOutcome outcome, string reason) => call.End(outcome, reason);

    void ILogHost.OnHoldingsChanged(IReadOnlyList<Holding> holdings) => _process.LifeCycle.Update(holdings);

    void ILogHost.OnCursorResolved(SubscriptionKey key, SubscriptionOrigin origin)
    {
        _service.WriteTrace(_process.History, $"{key} begins: {origin}");
        Application.Subscribers.GetValueOrDefault(key)?.OnCursorResolved(origin);
    }

    void ITopicHost.SendThroughPeer(PeerId to, SessionPacket packet) => Post(_ =>
    {
        if (_process.Links.TryLink(_service.Processes[to]))
            _process.Links.Send(_service.Processes[to].Contact, new SessionFrame(packet));
    });

    void ITopicHost.Broadcast(ObjectBroadcast broadcast) => Post(_ => Application.Broadcast(broadcast));

    void ITopicHost.Deliver(TopicMessage message, ReadOnlySpan<IReceiver> receivers)
    {
        foreach (var receiver in receivers)
            receiver.Receive(message, new ReadObject(Application.Read(message)!, Sender: null));
    }

    void ITopicHost.Deliver(OwnObject own, ReadOnlySpan<IReceiver> receivers)
    {
        foreach (var receiver in receivers)
            receiver.Receive(own);
    }

    private bool IsLinkedTo(SimulatedProcess other) => !_hasLeft && _process.Links.IsOpenTo(other);

    private void Dial(SimulatedProcess other) => _process.DoAfter(_process.Node.Latency, () => _process.Links.TryLink(other));

    private bool TrySend(SimulatedProcess to, Frame frame)
    {
        if (!IsLinkedTo(to))
            return false;

        _process.Links.Send(to.Contact, frame is LogFrame log ? ApplyTampering(log) : frame);
        return true;
    }

    private LogFrame ApplyTampering(LogFrame frame)
    {
        if (_process.Node.Tamper is not { } tamper)
            return frame;

        var message = frame.Message.Clone();
        tamper(message);
        return new LogFrame(message);
    }

    private sealed record Link(SimulatedComponents From, SimulatedProcess To) : IDirectLink
    {
        public bool TrySend(Frame frame) => From.TrySend(To, frame);
    }
}
