using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>A node's process from its start to its end: its peer, its clock, its timer and its pauses.</summary>
internal sealed class SimulatedProcess : IPeerOutput
{
    private const ulong Incarnation = 1;
    private const int MaxTicksPerInstant = 1000;
    private static readonly TimeSpan RejoinInterval = TimeSpan.FromSeconds(2);

    private readonly SimulatedService _service;
    private Queue<Action>? _paused;
    private Instant _pausedUntil;
    private Instant _timerDueAt = Instant.Never;
    private (Instant At, int Count) _ticks;
    private TimeSpan _skippedTime;
    private string[]? _members;
    private string[] _unreachable = [];
    private int _joiningOutageIndex = -1;

    public SimulatedProcess(SimulatedService service, ServiceNode node, ProcessHistory history)
    {
        _service = service;
        Node = node;
        History = history;
        Address = node.Address;
        DurableTopics = node.IsClusterMember ? service.LogSettings.DurableTopics : [];
        var keys = service.UsesSignatures ? KeyPair.Generate() : null;
        Contact = keys is null ? new Contact(PeerId.Derive(service.Random.NextBits(), 0)) : Contact.Sign(keys, $"ws://{node}/overlay");
        Stream = StreamId.Of(Contact.Id, Incarnation);
        var settings = service.PeerSettings with { DelaysAcks = node.IsClusterMember, StoresBroadcasts = node.Store is not null };
        var memory = new MessageMemory(settings.Broadcast.Repair);
        memory.Begin(LocalNow);
        Peer = new LocalPeer(
            Contact, settings, Incarnation, service.Random.Fork(), LocalNow, this, table: null, memory: memory, keys: keys);
        Links = new ProcessLinks(service, this, Contact.Id);
        Components = new SimulatedComponents(service, this, settings, memory);
        Application = new SimulatedApplication(service, this);
        Stopping = new SimulatedStop(this);
        LifeCycle = new SimulatedLifeCycle(service, this);
    }

    public ServiceNode Node { get; }

    public ProcessHistory History { get; }

    public string Address { get; }

    public Contact Contact { get; }

    public StreamId Stream { get; }

    public IReadOnlyList<DurableDeclaration> DurableTopics { get; }

    /// <summary>The size of the cluster, as this process has last heard.</summary>
    public int MemberCount => 1 + (_members?.Length ?? 0);

    public LocalPeer Peer { get; }

    public ProcessLinks Links { get; }

    public SimulatedComponents Components { get; }

    public SimulatedApplication Application { get; }

    public SimulatedStop Stopping { get; }

    public SimulatedLifeCycle LifeCycle { get; }

    /// <summary>The peer's clock. It begins with the process, as a live one does.</summary>
    public Instant LocalNow => Instant.Zero + (_service.Now - History.StartedAt) + _skippedTime;

    public bool HasEnded => History.EndedAt != Instant.Never;

    public bool IsPaused => _paused is not null;

    /// <summary>Whether the process's only current outage is that it has not joined its cluster yet.</summary>
    public bool IsOnlyJoining => _members is null && History.Outages.Count(outage => outage.To >= _service.Now) == 1;

    public DurableDeclaration? DeclarationOf(string topic) => Components.Node.Routes.Of(topic).Durable;

    public void Start()
    {
        if (Node.IsClusterMember)
        {
            // The time until the cluster admits the process counts as an outage. OnClusterMembers ends it.
            _joiningOutageIndex = History.Outages.Count;
            History.Outages.Add((_service.Now, Instant.Never));
            _service.Cluster.Join(this);
        }

        _service.WriteTrace(History, "starts");
        Do(Components.Node.Peer.OnPeerStarted);
        KeepJoined();
    }

    /// <summary>Starts a graceful shutdown.</summary>
    /// <param name="limit">How long the host lets the node drain.</param>
    public void Stop(TimeSpan limit)
    {
        if (History.StoppingAt != Instant.Never || HasEnded)
            return;

        History.StoppingAt = _service.Now;
        _service.WriteTrace(History, "stops");
        Do(() => Stopping.Begin(limit));
    }

    public void End(bool isGraceful)
    {
        if (HasEnded)
            return;

        History.EndedAt = _service.Now;
        History.HasStoppedGracefully = isGraceful;
        _service.WriteTrace(History, isGraceful ? "has stopped" : "is killed");
        Links.CloseAll(isGraceful);
        if (isGraceful && !History.HasOutage(_service.Now, _service.Now))
            _service.Cluster.Leave(this);
    }

    public void Pause(TimeSpan length)
    {
        _paused = _paused ?? [];
        _pausedUntil = Instant.Max(_pausedUntil, _service.Now + length);
        History.Outages.Add((_service.Now, _pausedUntil));
        _service.After(length, () =>
        {
            if (_service.Now < _pausedUntil || _paused is not { } inputs)
                return;

            _paused = null;
            while (inputs.TryDequeue(out var input))
                Do(input);
        });
    }

    public void SkipTime(TimeSpan length) => Do(() => _skippedTime += length);

    public void OnClusterMembers(string[] others, string[] unreachable)
    {
        if (_members is null)
        {
            History.Outages[_joiningOutageIndex] = (History.StartedAt, _service.Now);
            LifeCycle.OnJoined();
        }

        if (_members?.SequenceEqual(others) != true)
            Do(() => Components.Node.Peer.OnClusterMembers(others));

        if (!_unreachable.SequenceEqual(unreachable))
            Do(() => Components.Node.Peer.OnUnreachableMembers(unreachable));

        _members = others;
        _unreachable = unreachable;
    }

    /// <summary>Runs an action in this process, and sets the timer for the next deadline. A paused process queues the action.</summary>
    public void Do(Action input)
    {
        _paused?.Enqueue(input);
        if (HasEnded || IsPaused)
            return;

        LifeCycle.NoteRunning();
        input();
        Components.EndTurn();
        var due = Instant.Max(LocalNow, Instant.EarliestOf(Peer.NextDeadline, Components.NextDeadline, Stopping.NextDeadline));
        if (due < _timerDueAt)
        {
            _timerDueAt = due;
            _service.After(due - LocalNow, () => Do(() => OnTick(due)));
        }
    }

    public void DoAfter(TimeSpan delay, Action input) => _service.After(delay, () => Do(input));

    void IPeerOutput.Send(Contact to, Frame frame) => Links.Send(to, frame);

    void IPeerOutput.Signal(PeerSignal signal)
    {
        if (signal is LinkWanted wanted)
            Links.TryDial(wanted.Contact, frame: null);
        else if (signal is LookupCompleted { Purpose: LookupPurpose.Application } found)
            Components.Node.TellLog(log => log.OnDirectoryFound(found.Result.Closest));
        else if (signal is ContactFailed { Refused: true } left)
            Components.Node.Peer.OnGoodbye(left.Contact.Id);
    }

    void IPeerOutput.Deliver(EnvelopeBody body, int hops)
    {
        _service.Processes[body.Origin].Application.PublicationOf(body)?.Holders.Add((History, _service.Now));
        Components.Node.Peer.OnMessage(body);
    }

    /// <summary>
    /// Joins through the first few nodes at the start, and whenever a missing link to one of them can be opened, as discovery does.
    /// </summary>
    private void KeepJoined() => Do(() =>
    {
        var others = _service.Nodes.Where(node => node != Node && node.IsRunning).Take(5).Select(node => node.Process).ToArray();
        if (LocalNow == Instant.Zero || TryOpenOneMissingLink(others))
            Peer.Join([.. others.Select(other => other.Contact)], LocalNow);

        _service.After(RejoinInterval, KeepJoined);
    });

    private bool TryOpenOneMissingLink(SimulatedProcess[] others) =>
        others.Any(other => !Links.IsOpenTo(other) && Links.TryLink(other));

    private void OnTick(Instant due)
    {
        // Timers cannot be cancelled, so ignore one that has been superseded.
        if (_timerDueAt != due)
            return;

        _ticks = (LocalNow, _ticks.At == LocalNow ? _ticks.Count + 1 : 1);
        if (_ticks.Count > MaxTicksPerInstant)
        {
            _service.RecordViolation("no deadline stays due", $"{History} is busy");
            return;
        }

        _timerDueAt = Instant.Never;
        if (Peer.NextDeadline <= LocalNow)
            Peer.Advance(LocalNow);

        Components.Advance();
    }
}
