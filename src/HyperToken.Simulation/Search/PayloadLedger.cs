using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>Counts every copy of every broadcast, independently of the protocol's own counters.</summary>
internal sealed class PayloadLedger : IPayloadWatch
{
    private readonly SimulationWorld _world;
    private readonly int _broadcasts;
    private readonly int[] _sent;
    private readonly int[] _lost;
    private readonly int[] _arrived;
    private readonly IReadOnlyList<Contact>?[] _seeds;
    private int _undelivered;

    public PayloadLedger(SimulationWorld world)
    {
        _world = world;
        _broadcasts = world.Options.Broadcasts;
        var cells = world.Options.Peers * _broadcasts;
        (_sent, _lost, _arrived) = (new int[cells], new int[cells], new int[cells]);
        _seeds = new IReadOnlyList<Contact>?[world.Options.Peers];
    }

    /// <summary>The number of frames that reached a live peer without their message being delivered.</summary>
    public int Undelivered => _undelivered;

    /// <summary>Returns the number of copies sent to a peer.</summary>
    public int Sent(int peer, int number) => _sent[Cell(peer, number)];

    /// <summary>Returns the number of copies to a peer that were lost.</summary>
    public int Lost(int peer, int number) => _lost[Cell(peer, number)];

    /// <summary>Returns the number of copies that reached a peer, whether it was up or not.</summary>
    public int Arrived(int peer, int number) => _arrived[Cell(peer, number)];

    /// <summary>Returns the bootstrap peers that a peer had at its last start.</summary>
    public IReadOnlyList<Contact> SeedsOf(int peer) => _seeds[peer] ?? [];

    void IPayloadWatch.Sent(int receiver, BroadcastFrame frame) => Count(_sent, receiver, frame);

    void IPayloadWatch.Lost(int receiver, BroadcastFrame frame) => Count(_lost, receiver, frame);

    void IPayloadWatch.Arrived(int receiver, BroadcastFrame frame, bool isUp, Instant now)
    {
        Count(_arrived, receiver, frame);
        if (isUp && NumbersIn(frame).Any(number => _world.Deliveries!.Micros(receiver, number) == 0 && _world.Deliveries.OriginOf(number) != receiver))
            Interlocked.Increment(ref _undelivered);
    }

    void IPayloadWatch.Joins(int peer, IReadOnlyList<Contact> seeds) => _seeds[peer] = seeds;

    private static IEnumerable<int> NumbersIn(BroadcastFrame frame) => frame.Envelope.OpenAll().Select(DeliveryLog.NumberOf);

    private void Count(int[] copies, int peer, BroadcastFrame frame)
    {
        foreach (var number in NumbersIn(frame))
            Interlocked.Increment(ref copies[Cell(peer, number)]);
    }

    private int Cell(int peer, int number) => (peer * _broadcasts) + number;
}
