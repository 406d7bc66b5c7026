using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>One relay in a <see cref="VirtualNetwork"/>. It passes everything it publishes to the network.</summary>
internal sealed class RelayMachine : IRelayOutput, VirtualNetwork.IPolled
{
    /// <summary>The time until the overlay gives up a message or a lookup that gets no response.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    private static readonly Contact PlainPeer = new(PeerId.Derive(8, 0));

    private readonly VirtualNetwork _network;
    private readonly RandomSource _secrets;
    private readonly ulong _incarnation;
    private Queue<Action>? _stalledInputs;
    private ulong _sequence;
    private Instant _lineFreeAt;
    private ulong _directSequence = EnvelopeBody.FirstDirectSequence - 1;

    public RelayMachine(VirtualNetwork network, PeerId id, RelaySettings settings, ulong incarnation = 1)
    {
        _network = network;
        _incarnation = incarnation;
        _secrets = new RandomSource(id.Prefix + incarnation);
        Id = id;
        Component = new RelayComponent(id, settings, _secrets.NextBits) { AnswersStatus = true };
        LifeCycle = new VirtualLifeCycle(network, this);
    }

    public PeerId Id { get; }

    public ulong Index { get; init; }

    public VirtualFolder? Folder { get; init; }

    /// <summary>Relays reach only those on their own side of a partition.</summary>
    public int Side { get; set; }

    public long ReceivedBytes { get; private set; }

    /// <summary>How many broadcasts of a <see cref="VirtualPage"/> have come from other relays, in whatever message.</summary>
    public int ReceivedCopies { get; private set; }

    public RelayComponent Component { get; }

    public VirtualLifeCycle LifeCycle { get; }

    public Instant Now => _network.Now;

    public bool IsStalled => _stalledInputs is not null;

    /// <summary>The number of its stalls so far.</summary>
    public int Stalls { get; private set; }

    public Instant NextDeadline => IsStalled ? Instant.Never : Component.NextDeadline;

    private bool IsAlive => _network.Polled.Contains(this);

    public void Advance()
    {
        LifeCycle.NoteRunning();
        Component.Advance(Now, this);
    }

    /// <summary>Begins as a bootstrap relay if no other relay runs, and otherwise as one that joins them.</summary>
    public void Start()
    {
        Component.AdmitsRelays = true;
        Component.Start(Now, hasNetwork: _network.Relays.Any(other => other != this));
    }

    /// <summary>Stops the process for a while, as SIGSTOP does. Its inputs wait, and its timers are overdue afterwards.</summary>
    public void Stall(TimeSpan length)
    {
        var inputs = _stalledInputs = [];
        Stalls++;
        _network.After(length, () =>
        {
            _stalledInputs = null;
            WhenRunning(Advance);
            while (inputs.TryDequeue(out var input))
                WhenRunning(input);
        });
    }

    /// <summary>Runs an input now, after the stall, or never if the relay is dead.</summary>
    public void WhenRunning(Action input)
    {
        if (_stalledInputs is not null)
            _stalledInputs.Enqueue(input);
        else if (IsAlive)
            input();
    }

    /// <summary>Whether it responds to a relay on the given side of a partition.</summary>
    public bool Answers(int side) => Side == side && !IsStalled;

    /// <summary>Returns a room's state in the form of <see cref="VirtualPage.State"/>, from the memory or the folder.</summary>
    public string StateOf(string code) =>
        VirtualPage.Format(Component.Rooms.Find(code)?.State.Entries ?? [.. Folder?.Files.GetValueOrDefault(code)?.Entries ?? []]);

    public override string ToString() => $"relay {Index}/{_incarnation}";

    /// <summary>How long messages from other relays wait before this relay reads them, as on an overloaded machine.</summary>
    public TimeSpan? ReceiveDelay { get; set; }

    /// <summary>The speed of its line to other relays, or null if sending takes no time.</summary>
    public int? BytesPerSecond { get; set; }

    public void ReceiveBroadcast(EnvelopeBody message)
    {
        ReceivedBytes += message.Payload.Length;
        ReceivedCopies += message.Payload.Span.Count("\"type\":\"number\""u8);
        if (ReceiveDelay is { } delay)
            _network.After(delay, Read);
        else
            Read();

        void Read() => WhenRunning(() => Component.Hear(message, Now, this));
    }

    /// <summary>Begins like a relay whose bootstrap peers are down.</summary>
    public void StartAlone()
    {
        Side = -1 - (int)Index;
        Component.IsAlone = true;
        Component.SetJoining(true, Now);
        Component.Start(Now, hasNetwork: true);
    }

    /// <summary>Ends <see cref="StartAlone"/>.</summary>
    public void Join()
    {
        Side = 0;
        Component.IsAlone = false;
        Component.SetJoining(false, Now);
    }

    public FakeClient Connect(string? session = null) => new(this, session);

    /// <summary>Connects a client that uses <c>hypertoken.js</c>.</summary>
    public FakeClient ConnectModule(string? session = null) => new(this, session, moduleVersion: 1);

    public void Publish(string type, ReadOnlyMemory<byte> payload, string? clientId) =>
        _network.Broadcast(this, new EnvelopeBody(Id, _incarnation, ++_sequence, 0, type, payload.ToArray(), ClientId: clientId));

    /// <summary>The number of messages sent to a single relay.</summary>
    public int SentToRelays { get; private set; }

    public void Send(PeerId to, ReadOnlyMemory<byte> payload)
    {
        SentToRelays++;
        if (BytesPerSecond is not { } speed)
        {
            Transmit(to, payload);
            return;
        }

        _lineFreeAt = Instant.Max(_lineFreeAt, Now) + TimeSpan.FromSeconds((double)payload.Length / speed);
        _network.After(_lineFreeAt - Now, () => WhenRunning(() => Transmit(to, payload)));
    }

    private void Transmit(PeerId to, ReadOnlyMemory<byte> payload)
    {
        var message = new EnvelopeBody(Id, _incarnation, ++_directSequence, 0, RelayComponent.MessageType, payload.ToArray(), to);
        var receiver = _network.Relays.FirstOrDefault(relay => relay.Id == to && relay.Side == Side);
        var arrives = receiver is not null && !_network.Loses();
        if (arrives)
        {
            // A crash takes along what is still in the sender's buffers.
            _network.Carry(() =>
            {
                if (IsAlive)
                    receiver!.ReceiveBroadcast(message);
            });
        }

        var isUnanswered = receiver?.IsStalled == true;
        var isAcknowledged = arrives && !isUnanswered && !_network.Loses();
        var responseTime = isUnanswered ? ResponseTimeout : 2 * _network.Latency;
        _network.After(responseTime, () => WhenRunning(() => Component.Sent(to, isAcknowledged, Now, this)));
    }

    public RecordedChannels ChannelRequests { get; } = new();

    public IChannelOutput Channels => ChannelRequests;

    public List<string> SentToPeers { get; } = [];

    public void SendFor(string clientId, PeerId to, string type, ReadOnlyMemory<byte> payload) =>
        SentToPeers.Add($"{clientId} to {to}: {type} {Encoding.UTF8.GetString(payload.Span)}");

    public void Find(PeerId target)
    {
        var others = _network.Relays.Where(relay => relay != this && relay.Answers(Side)).Select(relay => new Contact(relay.Id));
        var closest = others.Concat(_network.HasPlainPeer ? [PlainPeer] : []).OrderBy(contact => contact.Id.DistanceTo(target)).ToArray();
        _network.Carry(() => WhenRunning(() => Component.Found(target, closest, Now, this)));
    }

    /// <summary>The requests that the relay has sent to the keepers of claims.</summary>
    public List<(ulong Number, PeerId Key, Claim? Claim)> AskedKeepers { get; } = [];

    public bool TryAskKeepers(ulong number, PeerId key, Claim? claim)
    {
        AskedKeepers.Add((number, key, claim));
        return true;
    }
}
