using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Services;

/// <summary>A node's process from its start to its end: a peer, its links and its timer. Every frame is encoded and decoded.</summary>
internal sealed class NodeLife : IPeerOutput
{
    private const ulong Incarnation = 1;
    private const int MaxTicksAtOnce = 1000;
    private static readonly TimeSpan RejoinInterval = TimeSpan.FromSeconds(2);

    private readonly Service _service;
    private readonly List<NodeLife> _links = [];
    private Queue<Action>? _paused;
    private Instant _armed = Instant.Never;
    private (Instant At, int Count) _ticks;

    public NodeLife(Service service, ServiceNode node)
    {
        (_service, Node, StartedAt) = (service, node, service.Now);
        var keys = service.Signs ? KeyPair.Generate() : null;
        Contact = keys is null ? new Contact(PeerId.Derive(service.Random.NextBits(), 0)) : Contact.Sign(keys, $"ws://{node}/overlay");
        Stream = StreamId.Of(Contact.Id, Incarnation);
        var settings = service.Peer with { DelaysAcks = node.IsMember, HasLogFile = node.Store is not null };
        var memory = new MessageMemory(settings.Broadcast.Repair);
        memory.Begin(Now);
        Peer = new LocalPeer(Contact, settings, Incarnation, service.Random.Fork(), Now, this, memory: memory, keys: keys);
        Log = new HostedLog(service, this, memory);
    }

    public ServiceNode Node { get; }

    public Contact Contact { get; }

    public StreamId Stream { get; }

    public LocalPeer Peer { get; }

    public HostedLog Log { get; }

    public Instant StartedAt { get; }

    public bool HasEnded { get; private set; }

    public IReadOnlyList<NodeLife> Links => _links;

    /// <summary>Its messages, in the order of their numbers.</summary>
    public List<Publication> Published { get; } = [];

    private Instant Now => _service.Now;

    /// <summary>Whether it still runs, and was neither paused nor cut off since a time.</summary>
    public bool IsUntroubledSince(Instant time) => !HasEnded && Node.TroubledUntil <= time;

    public void Start()
    {
        if (Node.Store is not null)
            Do(Log.OpenFile);

        KeepJoined();
    }

    public void End(TimeSpan noticedAfter)
    {
        HasEnded = true;
        foreach (var other in _links)
            other.DoAfter(noticedAfter, () => other.Close(this));
    }

    public void Pause(TimeSpan length)
    {
        var inputs = _paused ??= [];
        _service.After(length, () =>
        {
            _paused = _paused == inputs ? null : _paused;
            while (inputs.TryDequeue(out var input))
                Do(input);
        });
    }

    /// <param name="bytes">The length of the payload.</param>
    /// <param name="copies">The number of files to wait for, if more than its own.</param>
    public void Publish(int bytes, int copies = 0) => Do(() =>
    {
        var message = new Publication(this, (ulong)Published.Count + 1, Now, bytes) { Receivers = { this } };
        Published.Add(message);
        if (copies > 0 || Node.Store is not null)
            Log.AwaitDisk(message, Math.Max(1, copies));

        Peer.BroadcastPacked("event", new byte[bytes], Now);
    });

    /// <summary>Runs an input, after the pause if there is one, and sets the timer.</summary>
    public void Do(Action input)
    {
        _paused?.Enqueue(input);
        if (HasEnded || _paused is not null)
            return;

        input();
        Log.Flush();
        var due = Instant.Max(Now, Instant.Min(Peer.NextDeadline, Log.NextDeadline));
        if (due < _armed)
            _service.At(_armed = due, () => Do(() => OnTick(due)));
    }

    public void DoAfter(TimeSpan delay, Action input) => _service.After(delay, () => Do(input));

    /// <summary>Opens a link unless there is one. Returns false if the other side cannot be reached.</summary>
    public bool TryLink(NodeLife other)
    {
        if (_links.Contains(other))
            return true;
        if (!Reaches(other) || other._paused is not null)
            return false;

        Open(other);
        other.DoAfter(Node.Latency, () => other.Open(this));
        return true;
    }

    public void Send(Contact to, Frame frame)
    {
        var (other, encoded) = (_service.Lives[to.Id], FrameCodec.Encode(frame));
        if (!TryLink(other))
            DoAfter(_service.LinkTimeout, () => Peer.Handle(new SendFailed(to, frame), Now));
        else if (Reaches(other))
            other.DoAfter(Node.Latency, () => other.OnFrame(this, encoded));
        else
            DoAfter(_service.LinkTimeout, () => CloseIfBroken(other));
    }

    public void Signal(PeerSignal signal)
    {
        if (signal is LinkWanted wanted && !TryLink(_service.Lives[wanted.Contact.Id]))
            DoAfter(_service.LinkTimeout, () => Peer.Handle(new SendFailed(wanted.Contact, Frame: null), Now));
        else if (signal is LookupCompleted { Purpose: LookupPurpose.Application } found)
            Log.Post(log => log.Partners.OnLookedUp(found.Result.Closest));
    }

    public void Deliver(EnvelopeBody body, int hops) => _service.Lives[body.Origin].Published[(int)body.Sequence - 1].Receivers.Add(this);

    private bool Reaches(NodeLife other) => !other.HasEnded && other.Node.Side == Node.Side;

    /// <summary>Joins through the first few nodes whenever one of them has no link, as discovery does.</summary>
    private void KeepJoined() => Do(() =>
    {
        var others = _service.Nodes.Where(node => node != Node && node.IsRunning).Take(5).Select(node => node.Life).ToArray();
        if (Now == StartedAt || others.Any(other => !_links.Contains(other) && TryLink(other)))
            Peer.Join([.. others.Select(other => other.Contact)], Now);

        _service.After(RejoinInterval, KeepJoined);
    });

    private void Open(NodeLife other)
    {
        if (_links.Contains(other))
            return;

        _links.Add(other);
        Log.OnLinkOpened(other);
        Peer.Handle(new LinkOpened(other.Contact), Now);
    }

    private void CloseIfBroken(NodeLife other)
    {
        if (Reaches(other))
            return;

        Close(other);
        other.DoAfter(Node.Latency, () => other.Close(this));
    }

    private void Close(NodeLife other)
    {
        if (!_links.Remove(other))
            return;

        Log.OnLinkClosed(other);
        Peer.Handle(new LinkClosed(other.Contact, Lost: true), Now);
    }

    private void OnFrame(NodeLife from, EncodedFrame encoded)
    {
        Open(from);
        var error = FrameCodec.TryDecode(encoded, FrameCodec.DefaultMaxFrameBytes, out var frame);
        if (frame is LogFrame log)
            Log.OnFrame(from, log);
        else if (frame is not null)
            Peer.Receive(from.Contact, frame, Now);
        else if (from.Node.Lie is null)
            _service.Violate("every frame can be read", $"{error} from {from.Node}");
    }

    private void OnTick(Instant due)
    {
        if (_armed != due)
            return;

        _ticks = (Now, _ticks.At == Now ? _ticks.Count + 1 : 1);
        if (_ticks.Count > MaxTicksAtOnce)
        {
            _service.Violate("no deadline stays due", $"{Node} is busy");
            return;
        }

        _armed = Instant.Never;
        if (Peer.NextDeadline <= Now)
            Peer.Advance(Now);
        if (Log.NextDeadline <= Now)
            Log.Advance();
    }
}

/// <summary>A published message and its fate.</summary>
internal sealed class Publication(NodeLife publisher, ulong number, Instant at, int bytes)
{
    public NodeLife Publisher => publisher;

    public ulong Number => number;

    public Instant At => at;

    public int Bytes => bytes;

    /// <summary>The publisher, and the peers that got it as a broadcast.</summary>
    public List<NodeLife> Receivers { get; } = [];

    /// <summary>Whether the publisher's wait for disks has succeeded.</summary>
    public bool IsOnDisk { get; set; }

    /// <summary>Why that wait has failed, or null.</summary>
    public Exception? Failure { get; set; }

    public override string ToString() => FormattableString.Invariant($"message {number} of {publisher.Node} from {(at - Instant.Zero).TotalSeconds:0.000} s");
}
