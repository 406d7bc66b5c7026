using HyperToken.Overlay;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Upkeep;

/// <summary>
/// Counts the packets and bytes that the simulated frames would take between live peers, over TLS and TCP. It adds what the simulator
/// leaves out: signatures, handshakes, TCP's acknowledgements and the links' keep-alive. Thread-safe.
/// </summary>
internal sealed class WireTally
{
    /// <summary>The headers of Ethernet, IPv4, and TCP with timestamps.</summary>
    private const int PacketBytes = 14 + 20 + 32;

    /// <summary>A frame's length field and its TLS record.</summary>
    private const int RecordBytes = 4 + 22;

    /// <summary>The public key and the signature of a message.</summary>
    private const int ProofBytes = 132;

    /// <summary>The address, the public key and the signature of a contact.</summary>
    private const int ContactProofBytes = 195;

    private const int KeepAliveFrameBytes = 2;
    private const string KeepAlive = "keep-alive";

    /// <summary>An estimate for opening a link and closing it: TCP, TLS with two certificates, the proofs and the hellos.</summary>
    private static readonly WireCost Handshake = new(Count: 1, Packets: 22, Bytes: 5200);

    /// <summary>The mean time of silence after which a live link sends a probe.</summary>
    private static readonly TimeSpan ProbeAfter = TimeSpan.FromSeconds(45);

    /// <summary>The default of <c>link.idle-timeout</c>. Simulated links stay open instead.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    private readonly Func<int, int, int> _weightOf;
    private readonly Dictionary<(int, int), Instant> _lastUsed = [];
    private readonly Dictionary<string, WireCost> _costs = [];

    // The links that have not had a frame yet, and those whose last one belonged to a channel.
    private readonly HashSet<(int, int)> _dialled = [], _usedByChannel = [];
    private readonly Lock _lock = new();

    /// <param name="world">The network, whose links count from now on.</param>
    /// <param name="weightOf">Returns how often the traffic between two peers counts, such as once for each leaf among them.</param>
    public WireTally(SimulationWorld world, Func<int, int, int> weightOf)
    {
        _weightOf = weightOf;
        foreach (var peer in world.Alive)
        {
            foreach (var contact in peer.Local!.Peer.Neighbours.Linked)
                _lastUsed[LinkOf(peer.Index, world.Directory.IndexOf(contact.Id))] = world.Loop.Now;
        }
    }

    /// <summary>The bytes of the frames of channels, of the handshakes before them, and of the probes after them.</summary>
    public double ChannelBytes { get; private set; }

    public void OnFrame(int from, int to, Frame frame, Instant now)
    {
        // A response carries TCP's acknowledgement of its request.
        var packets = HasResponse(frame) ? 1 : 2;
        var bytes = FrameCodec.LengthOf(frame) + ProofBytesOf(frame) + RecordBytes + (packets * PacketBytes);
        var link = LinkOf(from, to);
        lock (_lock)
        {
            var wasIdle = EndSilence(link, now) >= IdleTimeout;
            var isNew = _dialled.Remove(link) || wasIdle;
            if (wasIdle)
                Add("handshake", link, Handshake);

            if (frame is ChannelFrame)
            {
                ChannelBytes += bytes + (isNew ? Handshake.Bytes : 0);
                _usedByChannel.Add(link);
            }

            _lastUsed[link] = now;
            Add(frame.Kind.ToString(), link, new WireCost(1, packets, bytes));
        }
    }

    public void OnDial(int from, int to, Instant now)
    {
        lock (_lock)
        {
            _lastUsed[LinkOf(from, to)] = now;
            _dialled.Add(LinkOf(from, to));
            Add("handshake", LinkOf(from, to), Handshake);
        }
    }

    public void OnClosed(int one, int other, Instant now)
    {
        lock (_lock)
            EndSilence(LinkOf(one, other), now);
    }

    /// <summary>Returns the costs by kind of frame, divided by a number of peers, seconds or deliveries.</summary>
    public Dictionary<string, WireCost> End(Instant now, double per)
    {
        foreach (var link in _lastUsed.Keys)
            EndSilence(link, now);

        return _costs.Where(each => each.Value.Count > 0).ToDictionary(each => each.Key, each => each.Value * (1 / per));
    }

    private static (int, int) LinkOf(int one, int other) => (Math.Min(one, other), Math.Max(one, other));

    private static bool HasResponse(Frame frame) => frame
        is PingFrame or FindNodeFrame or RegisterFrame or StoreFrame or OfferFrame or BroadcastFrame { Header.Height: > 0 };

    private static int ProofBytesOf(Frame frame) => frame switch
    {
        BroadcastFrame or RouteFrame or StoreFrame => ProofBytes,
        AnnounceFrame or HelloFrame => ContactProofBytes,
        FindNodeReplyFrame reply => reply.Contacts.Count * ContactProofBytes,
        RegisteredFrame registered => registered.Others.Count * ContactProofBytes,
        ChannelFrame channel => ProofBytesOf(channel.Content),
        VisitFrame visit => visit.Participants.Count * ContactProofBytes,
        VisitReplyFrame reply => reply.Participants.Count * ContactProofBytes,
        GreetingReplyFrame reply => reply.Participants.Count * ContactProofBytes,
        _ => 0,
    };

    /// <summary>Counts the probes since the link's last frame, forgets the link, and returns how long it was silent.</summary>
    private TimeSpan EndSilence((int, int) link, Instant now)
    {
        if (!_lastUsed.Remove(link, out var since))
            return TimeSpan.Zero;

        var probe = new WireCost(Count: 1, Packets: 3, Bytes: (2 * (KeepAliveFrameBytes + RecordBytes)) + (3 * PacketBytes));
        var probes = probe * Math.Floor(Math.Max(0, Durations.Shorter(now - since, IdleTimeout) / ProbeAfter));
        Add(KeepAlive, link, probes);
        ChannelBytes += _usedByChannel.Remove(link) ? probes.Bytes : 0;
        return now - since;
    }

    private void Add(string kind, (int One, int Other) link, WireCost cost) =>
        _costs[kind] = _costs.GetValueOrDefault(kind) + (cost * _weightOf(link.One, link.Other));
}

/// <summary>A number of frames, handshakes or probes, and what they take on the wire.</summary>
internal readonly record struct WireCost(double Count, double Packets, double Bytes)
{
    public static WireCost operator +(WireCost one, WireCost other) =>
        new(one.Count + other.Count, one.Packets + other.Packets, one.Bytes + other.Bytes);

    public static WireCost operator *(WireCost cost, double factor) => new(cost.Count * factor, cost.Packets * factor, cost.Bytes * factor);
}
