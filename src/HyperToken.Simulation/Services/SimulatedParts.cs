using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Simulation.Services;

/// <summary>
/// Runs the log and topic components next to a peer, and routes signals between them according to <see cref="NodeWiring"/>. Each component
/// starts when it is first needed, as in a live node.
/// </summary>
internal sealed class SimulatedParts(Service service, NodeLife life, MessageMemory memory) : INodeOutput
{
    private readonly Queue<NodeSignal> _forPeer = [];
    private readonly TimeSpan _offset = life.Node.ClockOffset + (service.Now - Instant.Zero);
    private readonly MemoryStore? _store = life.Node.Store;
    private (LogComponent Component, Mailbox Mailbox, LogGateway Gateway)? _log;
    private (TopicComponent Component, Mailbox Mailbox)? _topics;
    private MembersChanged? _members;
    private List<EnvelopeBody>? _heard;

    public Instant NextDeadline => Instant.Min(_log?.Mailbox.NextDeadline ?? Instant.Never, _topics?.Mailbox.NextDeadline ?? Instant.Never);

    public LogComponent? Log => _log?.Component;

    public TopicComponent? Topics => _topics?.Component;

    /// <summary>The time by the log's clock.</summary>
    public Instant LogTime => life.Clock + _offset;

    /// <inheritdoc cref="Mailbox.Turns"/>
    public int LogTurns => _log?.Mailbox.Turns ?? 0;

    private ServiceNode Node => life.Node;

    public LogGateway StartLog()
    {
        if (_log is { } running)
            return running.Gateway;

        var context = new LogContext(
            life.Contact, Node.IsMember ? life.Address : "", service.Log with { NodeName = Node.Name }, service.Peer, this)
        {
            Offset = _offset,
            Now = LogTime,
            StartedAt = Instant.Zero + _offset,
            IsPrivate = true,
        };
        _store?.Open();
        var (log, feed) = (new LogComponent(context, _store), new LogFeed(memory, life.Clock, _offset));
        feed.Restore(log.ReadOwnRecent(), life.Clock);
        _log = (log, Introduce(log), new LogGateway(life.Contact.Id, feed, _store is null ? null : memory, this));
        return _log.Value.Gateway;
    }

    public TopicComponent StartTopics()
    {
        if (_topics is { } running)
            return running.Component;

        var self = new TopicNode(life.Contact.Id, session: null)
        {
            Life = (ulong)LogTime.Micros,
            Name = $"{life.History}",
            Member = Node.IsMember ? life.Address : "",
        };
        var context = new TopicContext(life.Contact, self, service.Peer, service.Log, this) { Now = life.Clock };
        var topics = new TopicComponent(context, life.Application, hasFile: _store is not null);
        _topics = (topics, Introduce(topics));
        return topics;
    }

    public void Signal(NodeSignal signal)
    {
        var to = NodeWiring.AddresseesOf(signal);
        _members = signal as MembersChanged ?? _members;
        if (to.HasFlag(NodePart.Peer))
            _forPeer.Enqueue(signal);
        if (to.HasFlag(NodePart.Log))
            _log?.Mailbox.Post(signal, life.Clock);
        if (to.HasFlag(NodePart.Topics))
            _topics?.Mailbox.Post(signal, life.Clock);
        if (to.HasFlag(NodePart.Application))
            life.Application.Handle(signal);
    }

    public void OnLinked(NodeLife other) => Signal(Describe(other));

    public void OnUnlinked(NodeLife other)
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
            (_heard ??= []).Add(message);
    }

    /// <summary>Passes the broadcasts of this turn to the components, and executes their requests to the peer.</summary>
    public void EndTurn()
    {
        if (_heard is not null)
            Signal(new BroadcastsHeard(_heard));

        _heard = null;
        do
        {
            while (_forPeer.TryDequeue(out var signal))
                CarryOut(signal);

            life.Application.Continue();
        }
        while (_forPeer.Count > 0 && !life.HasEnded);

        _log?.Gateway.Flush();
    }

    public void Advance()
    {
        _log?.Mailbox.Advance(life.Clock);
        _topics?.Mailbox.Advance(life.Clock);
    }

    private void CarryOut(NodeSignal signal)
    {
        _log?.Gateway.Handle(signal);
        switch (signal)
        {
            case SendLogFrame send when service.Lives[send.To] is { Node.KnowsLog: true } other && life.Links.Open.Contains(other):
                life.Links.Send(other.Contact, Distort(send.Frame));
                break;
            case SendPacket send when life.Links.TryLink(service.Lives[send.To]):
                life.Links.Send(service.Lives[send.To].Contact, new SessionFrame(send.Packet));
                break;
            case Connect connect:
                Dial(service.Lives[connect.To.Id]);
                break;
            case ConnectToMember member:
                Dial(service.Lives.Values.Last(each => each.Address == member.Node));
                break;
            case FindDirectory find:
                life.Peer.FindNode(find.Target, life.Clock);
                break;
            case LogRequest request:
                StartLog().Flush();
                Signal(request.Request);
                break;
            case RecallBroadcasts:
                Signal(new BroadcastsRecalled(memory.RecentInPacks()));
                break;
            case BroadcastObject or DiskWaitEnded or LogHandedOver:
                life.Application.Handle(signal);
                break;
        }
    }

    private void Dial(NodeLife other) => life.DoAfter(Node.Latency, () => life.Links.TryLink(other));

    private LogFrame Distort(LogFrame frame)
    {
        if (Node.Lie is not { } lie)
            return frame;

        var message = frame.Message.Clone();
        lie(message);
        return new LogFrame(message);
    }

    private Mailbox Introduce(INodeComponent component)
    {
        var mailbox = new Mailbox(component);
        foreach (var signal in life.Links.Open.Select<NodeLife, NodeSignal?>(Describe).Append(_members).OfType<NodeSignal>())
            mailbox.Post(signal, life.Clock);

        return mailbox;
    }

    private NeighbourLinked Describe(NodeLife other) =>
        new(other.Contact, Node.IsMember && other.Node.IsMember ? other.Address : null,
            other.Node.KnowsLog ? LinkAbilities.All : LinkAbilities.Packs);
}
