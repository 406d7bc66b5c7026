using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>One relay in a <see cref="VirtualNetwork"/>. It passes everything it publishes to the network.</summary>
internal sealed class RelayMachine : IRelayOutput, VirtualNetwork.IPolled
{
    private readonly VirtualNetwork _network;
    private readonly RandomSource _secrets;
    private readonly ulong _incarnation;
    private ulong _sequence;
    private Instant _lineFreeAt;
    private ulong _directSequence = EnvelopeBody.FirstDirectSequence - 1;

    public RelayMachine(VirtualNetwork network, PeerId id, RelaySettings settings, ulong incarnation = 1)
    {
        _network = network;
        _incarnation = incarnation;
        _secrets = new RandomSource(id.Prefix + incarnation);
        Id = id;
        Component = new RelayComponent(id, settings, _secrets.NextBits);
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

    public Instant NextDeadline => Component.NextDeadline;

    public void Advance() => Component.Advance(Now, this);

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

        void Read() => IfAlive(() => Component.Hear(message, Now, this));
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
        _network.After(_lineFreeAt - Now, () => IfAlive(() => Transmit(to, payload)));
    }

    private void Transmit(PeerId to, ReadOnlyMemory<byte> payload)
    {
        var message = new EnvelopeBody(Id, _incarnation, ++_directSequence, 0, RelayComponent.MessageType, payload.ToArray(), to);
        var receiver = _network.Relays.FirstOrDefault(relay => relay.Id == to && relay.Side == Side);
        var arrives = receiver is not null && !_network.Loses();
        if (arrives)
        {
            // A crash takes along what is still in the sender's buffers.
            _network.Carry(() => IfAlive(() => receiver!.ReceiveBroadcast(message)));
        }

        var isAcknowledged = arrives && !_network.Loses();
        _network.After(2 * _network.Latency, () => IfAlive(() => Component.Sent(to, isAcknowledged, Now, this)));
    }

    public List<string> SentToPeers { get; } = [];

    public void SendFor(string clientId, PeerId to, string type, ReadOnlyMemory<byte> payload) =>
        SentToPeers.Add($"{clientId} to {to}: {type} {Encoding.UTF8.GetString(payload.Span)}");

    public void Find(PeerId target)
    {
        var others = _network.Relays.Where(relay => relay != this).Select(relay => new Contact(relay.Id));
        var closest = others.OrderBy(contact => contact.Id.DistanceTo(target)).ToArray();
        _network.Carry(() => IfAlive(() => Component.Found(target, closest, Now, this)));
    }

    /// <summary>The requests that the relay has sent to the keepers of claims.</summary>
    public List<(ulong Number, PeerId Key, Claim? Claim)> AskedKeepers { get; } = [];

    public bool TryAskKeepers(ulong number, PeerId key, Claim? claim)
    {
        AskedKeepers.Add((number, key, claim));
        return true;
    }

    private void IfAlive(Action action)
    {
        if (_network.Polled.Contains(this))
            action();
    }
}
