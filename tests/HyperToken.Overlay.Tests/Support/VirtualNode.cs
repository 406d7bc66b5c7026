using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Support;

/// <summary>One peer of a <see cref="VirtualNetwork"/>, with its links and its timer. Every frame is encoded and decoded.</summary>
internal sealed class VirtualNode : IPeerOutput
{
    private const int MostTicksAtOnce = 100;
    private readonly VirtualNetwork _network;
    private readonly PeerSettings _settings;
    private readonly Dictionary<Type, PeerSignal> _signals = [];
    private readonly ulong _seed;
    private readonly Contact _first;
    private MessageMemory _memory;
    private ulong _incarnation;
    private Instant _armed = Instant.Never;
    private Instant _tickedAt;
    private int _ticksNow;
    private Action<ValidationWanted>? _onValidationWanted;

    /// <summary>The inputs that wait while the node stalls, otherwise null.</summary>
    private List<Action<LocalPeer>>? _stalledInputs;

    public VirtualNode(VirtualNetwork network, int index, PeerSettings settings, PeerId? id, string address)
    {
        _network = network;
        _settings = settings;
        _first = new Contact(id ?? PeerId.Derive(network.Seed, (ulong)index), address).With(network.RegionOf(index));
        _seed = network.Seed ^ ((ulong)index << 32);
        _memory = new MessageMemory(network.Settings.Broadcast.Repair);
        Peer = Start();
    }

    public PeerId Id => _first.Id;

    /// <summary>The peer's current contact record. Its mode changes with the peer's role.</summary>
    public Contact Contact => Peer?.Peer.Self ?? _first;

    public LocalPeer Peer { get; private set; }

    public bool IsAlive { get; set; } = true;

    /// <summary>
    /// If set, the node is hostile: it answers each frame with the result instead of following the protocol, or is silent.
    /// </summary>
    public Func<Frame, Frame?>? Lie { get; set; }

    /// <summary>If set, selects the incoming frames that are lost.</summary>
    public Func<Frame, bool>? Drops { get; set; }

    /// <summary>If set, collects the peers that this node queries for contacts or claims.</summary>
    public HashSet<PeerId>? Asked { get; set; }

    /// <summary>If set, is called for each signal that the application gets.</summary>
    public Action<PeerSignal>? Signalled { get; set; }

    public List<EnvelopeBody> Delivered { get; } = [];

    public PeerCounters Counters => Peer.Peer.Counters;

    public MessageMemory Memory => _memory;

    /// <summary>Stops the peer. Peers that have a link to it notice the end of the link.</summary>
    public void Crash()
    {
        IsAlive = false;
        foreach (var other in _network.Alive.Where(other => other.Peer.Peer.Neighbours.HasLink(Id)))
            _network.After(_network.Delay(), () => other.Do(peer => peer.Handle(new LinkClosed(Contact, Lost: true), _network.Now)));
    }

    /// <summary>Whether the application has received such a signal since <see cref="Forget"/>.</summary>
    public bool Has<TSignal>()
        where TSignal : PeerSignal => _signals.ContainsKey(typeof(TSignal));

    public TSignal Last<TSignal>()
        where TSignal : PeerSignal => (TSignal)_signals[typeof(TSignal)];

    public void Forget() => _signals.Clear();

    /// <summary>Restarts the peer without any contacts. It may keep its memory of broadcasts.</summary>
    public void Restart(bool keepsMemory)
    {
        if (!keepsMemory)
            _memory = new MessageMemory(_settings.Broadcast.Repair);

        Peer = Start();
        _armed = Instant.Never;
        IsAlive = true;
    }

    /// <summary>Gives the peer an input and then resets its timer.</summary>
    public void Do(Action<LocalPeer> input)
    {
        if (!IsAlive)
            return;

        if (_stalledInputs is not null)
        {
            _stalledInputs.Add(input);
            return;
        }

        input(Peer);
        Arm();
    }

    /// <summary>Stops the process as SIGSTOP does: frames and timers wait for <see cref="Resume"/>.</summary>
    public void Stall() => _stalledInputs ??= [];

    public void Resume()
    {
        var inputs = _stalledInputs ?? [];
        _stalledInputs = null;
        inputs.ForEach(Do);
    }

    public void Send(Contact to, Frame frame)
    {
        _network.Sent?.Invoke(to, frame);
        if (frame is BroadcastFrame && to.Region != _first.Region)
            _network.CrossingPayloads++;
        if (frame is FindNodeFrame or FindClaimsFrame or KeepClaimFrame)
            Asked?.Add(to.Id);

        if (_network.Loses())
            return;

        if (HasNoLink(to.Id) && _network.Find(to.Id).IsAlive)
            Peer.Handle(new LinkOpened(to), _network.Now);

        var encoded = FrameCodec.Encode(frame);
        _network.Carry(() => Arrive(to, frame, encoded));
    }

    /// <summary>Gives the peer a validator that answers after a delay. A null verdict stands for a call that hangs.</summary>
    public void Validate(Func<EnvelopeBody, MessageVerdict?> validator, TimeSpan delay = default)
    {
        Peer.Peer.Handle(new HostCommand.UseValidator(), _network.Now, this);
        _onValidationWanted = request => _network.After(delay, () => Do(peer =>
        {
            if (Array.ConvertAll(request.Messages, message => validator(message)) is var verdicts && !verdicts.Contains(null))
                peer.Handle(new Validated(request, verdicts), _network.Now);
        }));
    }

    public void Signal(PeerSignal signal)
    {
        _signals[signal.GetType()] = signal;
        Signalled?.Invoke(signal);
        if (signal is ValidationWanted request)
            _onValidationWanted!(request);
        if (signal is LinkWanted wanted)
            _network.After(TimeSpan.Zero, () => Link(wanted.Contact));
        else if (signal is LinkUnwanted unwanted)
            _network.After(TimeSpan.Zero, () => Unlink(unwanted.Contact));
    }

    public void Deliver(EnvelopeBody body, int hops)
    {
        Delivered.Add(body);
        _network.Delivered?.Invoke(this, body);
    }

    private LocalPeer Start() => new(
        _first, _settings, ++_incarnation, new RandomSource(_seed + _incarnation - 1), _network.Now, this, table: null, memory: _memory);

    private void Link(Contact contact)
    {
        if (!_network.Find(contact.Id).IsAlive)
        {
            Do(peer => peer.Handle(new SendFailed(contact, null), _network.Now));
            return;
        }

        Do(peer => peer.Handle(new LinkOpened(contact), _network.Now));
        _network.Find(contact.Id).Do(peer => peer.Handle(new LinkOpened(Contact), _network.Now));
    }

    private void Unlink(Contact contact)
    {
        Do(peer => peer.Handle(new LinkClosed(contact, Lost: false), _network.Now));
        _network.Find(contact.Id).Do(peer => peer.Handle(new LinkClosed(Contact, Lost: false), _network.Now));
    }

    /// <summary>In networks with roles, the first frame opens the link, and leaves are reached over the links they have opened.</summary>
    private bool HasNoLink(in PeerId other) =>
        (_settings.Strategy == RoutingStrategy.Auto || StrategyPlans.HasRoles(_settings.Strategy)) && !Peer.Peer.Neighbours.HasLink(other);

    private void Arrive(Contact to, Frame frame, EncodedFrame encoded)
    {
        var receiver = _network.Find(to.Id);
        if (!_network.CanReach(this, receiver) || receiver.Drops?.Invoke(frame) == true)
            return;

        if (!receiver.IsAlive)
        {
            if (Peer.Peer.Neighbours.HasLink(to.Id))
                Do(peer => peer.Handle(new LinkClosed(to, Lost: true), _network.Now));

            Do(peer => peer.Handle(new SendFailed(to, frame), _network.Now));
            return;
        }

        var from = Contact;
        if (receiver.HasNoLink(Id))
            receiver.Do(peer => peer.Handle(new LinkOpened(from), _network.Now));

        Assert.Equal(FrameError.None, FrameCodec.TryDecode(encoded, FrameCodec.DefaultMaxFrameBytes, out var decoded));
        if (receiver.Lie is null)
            receiver.Do(peer => Assert.NotEqual(FrameVerdict.Malformed, peer.Receive(from, decoded!, _network.Now)));
        else if (receiver.Lie(decoded!) is { } answer)
            receiver.Send(from, answer);
    }

    /// <summary>
    /// Detects endless loops. One step may make another one due immediately, but that must end, or the host would do nothing
    /// else.
    /// </summary>
    private void CountTick()
    {
        _ticksNow = _network.Now == _tickedAt ? _ticksNow + 1 : 1;
        _tickedAt = _network.Now;
        Assert.True(_ticksNow < MostTicksAtOnce, $"At {_tickedAt} what is due stays due.");
    }

    /// <summary>Schedules a call at the peer's next deadline, as a live host does.</summary>
    private void Arm()
    {
        var due = Peer.NextDeadline;
        if (due >= _armed)
            return;

        _armed = due;
        var wait = due - _network.Now;
        _network.After(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, () => _network.Work(() => Tick(due)));
    }

    private void Tick(Instant due)
    {
        if (_armed != due)
            return;

        _armed = Instant.Never;
        CountTick();
        Do(peer => peer.Advance(_network.Now));
    }
}
