using System.Collections.Concurrent;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>Counts every copy of every broadcast, independently of the protocol's own counters.</summary>
internal sealed class PayloadLedger : IPayloadObserver
{
    private readonly SimulationWorld _world;
    private readonly int _broadcasts;
    private readonly int[] _sent;
    private readonly int[] _lost;
    private readonly int[] _arrived;
    private readonly IReadOnlyList<Contact>?[] _seeds;
    private readonly HashSet<int>?[] _chunksArrived;
    private readonly List<PeerSignal>?[] _notices;
    private readonly ConcurrentDictionary<(MessageId Id, int Count), Content> _contents = new();
    private readonly ConcurrentDictionary<(MessageId Id, int Peer), bool> _announcementsArrived = new();
    private int _undelivered;
    private int _corruptDeliveries;

    public PayloadLedger(SimulationWorld world)
    {
        _world = world;
        _broadcasts = world.Options.AllBroadcasts;
        var cells = world.Options.Peers * _broadcasts;
        _sent = new int[cells];
        _lost = new int[cells];
        _arrived = new int[cells];
        _chunksArrived = new HashSet<int>?[cells];
        _notices = new List<PeerSignal>?[world.Options.Peers];
        _seeds = new IReadOnlyList<Contact>?[world.Options.Peers];
    }

    /// <summary>The number of frames that reached a live peer without their message being delivered.</summary>
    public int Undelivered => _undelivered;

    /// <summary>The number of deliveries whose payload was not the published one.</summary>
    public int CorruptDeliveries => _corruptDeliveries;

    /// <summary>The number of different packs that were sent.</summary>
    public int Packs => _contents.Values.Count(content => content.Numbers.Length > 1);

    /// <summary>The number of different chunks that were sent.</summary>
    public int Chunks => _contents.Values.Count(content => content.Chunk is not null);

    /// <summary>The number of broadcasts in which keepers announced a contradiction: two claims for the same key.</summary>
    public int Contradictions => _contents.Values.Count(content => content.Numbers.Length == 0);

    /// <summary>Returns the number of copies sent to a peer.</summary>
    public int Sent(int peer, int number) => _sent[Cell(peer, number)];

    /// <summary>Returns the number of copies to a peer that were lost.</summary>
    public int Lost(int peer, int number) => _lost[Cell(peer, number)];

    /// <summary>Returns the number of copies that reached a peer, whether it was up or not.</summary>
    public int Arrived(int peer, int number) => _arrived[Cell(peer, number)];

    /// <summary>
    /// Whether another peer's announcement of a contradiction has not reached a peer. It cannot know that it has had the same news before.
    /// </summary>
    public bool LacksAnnouncement(int peer) => _contents.Any(each =>
        each.Value.Numbers is [] && each.Value.Origin != _world.Contacts[peer].Id
        && !_announcementsArrived.ContainsKey((each.Key.Id, peer)));

    /// <summary>Returns the bootstrap peers that a peer had at its last start.</summary>
    public IReadOnlyList<Contact> BootstrapPeersOf(int peer) => _seeds[peer] ?? [];

    /// <summary>Returns what a peer has said about missed broadcasts since its last start.</summary>
    public IReadOnlyList<PeerSignal> NoticesOf(int peer) => _notices[peer] ?? [];

    void IPayloadObserver.Told(int peer, PeerSignal notice) => (_notices[peer] ??= []).Add(notice);

    void IPayloadObserver.Sent(int receiver, BroadcastFrame frame) => AddCopy(_sent, receiver, frame);

    void IPayloadObserver.Lost(int receiver, BroadcastFrame frame) => AddCopy(_lost, receiver, frame);

    void IPayloadObserver.Arrived(int receiver, BroadcastFrame frame, bool isUp, Instant now)
    {
        AddCopy(_arrived, receiver, frame);
        var content = ContentOf(frame);
        if (isUp && content.Numbers is [])
            _announcementsArrived[(frame.Header.Id, receiver)] = true;

        var log = _world.Deliveries!;
        var mustBeDelivered = isUp && RecordArrivalAndCheckComplete(receiver, content);
        if (!mustBeDelivered)
            return;

        if (Array.Exists(content.Numbers, IsUndelivered))
            Interlocked.Increment(ref _undelivered);

        // A latency of 0 means that the broadcast has not been delivered. After a sleep, a copy may come when its message is given up.
        bool IsUndelivered(int number) =>
            log.LatencyMicros(receiver, number) == 0 && log.OriginOf(number) != receiver
            && !(now >= _world.Links.Sleep?.EndsAt && now - log.PublishedAt(number) > _world.Settings.Broadcast.Repair.Window);
    }

    void IPayloadObserver.Delivered(EnvelopeBody message)
    {
        if (!message.Payload.Span.SequenceEqual(_world.PayloadOf(DeliveryLog.NumberOf(message)).Span))
            Interlocked.Increment(ref _corruptDeliveries);
    }

    void IPayloadObserver.PeerStarted(int peer, IReadOnlyList<Contact> seeds)
    {
        _seeds[peer] = seeds;
        _notices[peer] = null;
        Array.Clear(_chunksArrived, Cell(peer, 0), _broadcasts);
    }

    private static Content Read(EnvelopeBody[] messages) => new(
        [.. messages.Where(message => message.Type != ClaimConflict.MessageType).Select(DeliveryLog.NumberOf)],
        messages[0].Chunk,
        messages[0].Origin);

    /// <summary>Decodes each envelope once. A pack has the id of its last message, so the cache key includes the message count.</summary>
    private Content ContentOf(BroadcastFrame frame) =>
        _contents.GetOrAdd((frame.Header.Id, frame.Envelope.Count), static (_, envelope) => Read(envelope.OpenAll()), frame.Envelope);

    /// <summary>
    /// Records an arrival, and returns whether the peer must now deliver. A large message is due once all its data chunks have arrived.
    /// Parity chunks may complete it earlier, but that is not required.
    /// </summary>
    private bool RecordArrivalAndCheckComplete(int peer, Content content)
    {
        if (content.Chunk is not { } chunk)
            return true;

        var arrived = _chunksArrived[Cell(peer, content.Numbers[0])] ??= [];
        return !chunk.IsParity && arrived.Add(chunk.Index) && arrived.Count == chunk.Count;
    }

    private void AddCopy(int[] copies, int peer, BroadcastFrame frame)
    {
        foreach (var number in ContentOf(frame).Numbers)
            Interlocked.Increment(ref copies[Cell(peer, number)]);
    }

    private int Cell(int peer, int number) => (peer * _broadcasts) + number;

    /// <param name="Numbers">
    /// The numbers of the simulation's broadcasts in an envelope. Empty if the envelope announces a contradiction.
    /// </param>
    /// <param name="Chunk">The part of a large message that the envelope carries, or null.</param>
    /// <param name="Origin">The publisher.</param>
    private sealed record Content(int[] Numbers, Chunk? Chunk, PeerId Origin);
}
