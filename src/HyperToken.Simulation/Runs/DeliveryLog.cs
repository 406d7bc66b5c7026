using System.Globalization;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Peers;

namespace HyperToken.Simulation.Runs;

/// <summary>The delivery times of all broadcasts. Each entry is written only by the worker of its peer.</summary>
internal sealed class DeliveryLog
{
    /// <summary>The type of the broadcasts that validators give content ids. Only messages of one type can share an id.</summary>
    public const string RepeatedType = "sim-repeated";

    private const string TypePrefix = "sim-";
    private readonly int _broadcasts;
    private readonly int[] _latencyMicros;
    private readonly Instant[] _publishedAt;
    private readonly Instant[] _calledAt;
    private readonly int[] _origins;

    public DeliveryLog(int peers, int broadcasts)
    {
        _broadcasts = broadcasts;
        _latencyMicros = new int[(long)peers * broadcasts];
        _publishedAt = new Instant[broadcasts];
        _calledAt = new Instant[broadcasts];
        _origins = new int[broadcasts];
        Array.Fill(_publishedAt, Instant.Never);
        Array.Fill(_calledAt, Instant.Never);
    }

    /// <summary>Returns the message type that carries a broadcast's number. The protocol does not interpret it.</summary>
    public static string MessageTypeOf(int number) => TypePrefix + number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the content of a broadcast whose type does not carry its number, such as the overlay's own.</summary>
    public static byte[] NumberedPayloadOf(int number, int length = sizeof(int))
    {
        var payload = new byte[length];
        BitConverter.TryWriteBytes(payload, number);
        return payload;
    }

    public static int NumberOf(EnvelopeBody body) => body.Type is InternalMessageTypes.Topic or RepeatedType
        ? BitConverter.ToInt32(body.Payload.Span)
        : int.Parse(body.Type.AsSpan(TypePrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture);

    /// <summary>The number of planned broadcasts.</summary>
    public int Broadcasts => _broadcasts;

    public bool IsPublished(int number) => _publishedAt[number] != Instant.Never;

    public Instant PublishedAt(int number) => _publishedAt[number];

    public int OriginOf(int number) => _origins[number];

    /// <summary>The time at which the application asked for the broadcast, which may then have waited or been refused.</summary>
    public Instant CalledAt(int number) => _calledAt[number];

    public void RecordCall(int number, int origin, Instant now)
    {
        _calledAt[number] = now;
        _origins[number] = origin;
    }

    public void RecordPublished(int number, int origin, Instant now)
    {
        _publishedAt[number] = now;
        _origins[number] = origin;
    }

    /// <summary>Records a delivery. Returns false if the peer had received the broadcast before.</summary>
    public bool RecordDelivery(int peer, int number, Instant now)
    {
        ref var micros = ref _latencyMicros[((long)peer * _broadcasts) + number];
        if (micros != 0)
            return false;

        micros = (int)Math.Min(int.MaxValue, (now - _publishedAt[number]).Ticks / TimeSpan.TicksPerMicrosecond);
        return true;
    }

    /// <summary>Clears the deliveries of a peer that restarts.</summary>
    public void Forget(int peer) => Array.Clear(_latencyMicros, peer * _broadcasts, _broadcasts);

    /// <summary>Returns the microseconds from publishing to delivery, or 0 if the broadcast did not arrive.</summary>
    public int LatencyMicros(int peer, int number) => _latencyMicros[((long)peer * _broadcasts) + number];

    /// <summary>Returns the microseconds from the application's call to the delivery of a broadcast that has arrived.</summary>
    public int MicrosFromCall(int peer, int number) =>
        int.CreateSaturating(_publishedAt[number].Micros - _calledAt[number].Micros + LatencyMicros(peer, number));
}

/// <summary>Observes the fate of every broadcast frame, and the peers that join. Several workers call it at the same time.</summary>
internal interface IPayloadObserver
{
    /// <summary>A frame was sent.</summary>
    void Sent(int receiver, BroadcastFrame frame);

    /// <summary>A frame was lost and will not arrive.</summary>
    void Lost(int receiver, BroadcastFrame frame);

    /// <summary>A frame has arrived. If the peer was up, it has processed the frame.</summary>
    void Arrived(int receiver, BroadcastFrame frame, bool isUp, Instant now);

    /// <summary>A peer has handed a broadcast to its application.</summary>
    void Delivered(EnvelopeBody message);

    /// <summary>A peer has told its application that it has missed broadcasts, or may have.</summary>
    void Told(int peer, PeerSignal notice);

    void PeerStarted(int peer, IReadOnlyList<Contact> seeds);
}

/// <summary>Schedules the commands that the simulation gives to peers. Use it only while the workers are paused.</summary>
internal sealed class CommandScheduler
{
    private readonly Worker _worker;
    private uint _sequence;

    public CommandScheduler(Worker worker) => _worker = worker;

    /// <summary>Schedules a command for a peer, now or later.</summary>
    public void Add(int peer, Instant at, PeerCommand command) =>
        _worker.Post(new SimulatedEvent(at, peer, SimulatedEvent.Simulator, ++_sequence, command));
}
