using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Network;

/// <summary>A random part of the network that is cut off from the rest for some time.</summary>
internal sealed class Partition
{
    private readonly PartitionOptions _options;
    private readonly ulong _seed;
    private readonly ulong _cutBelow;
    private Instant _start = Instant.Never;
    private Instant _end = Instant.Never;

    public Partition(PartitionOptions options, ulong seed)
    {
        _options = options;
        _seed = seed ^ StatelessRandom.Salt("partition");
        _cutBelow = StatelessRandom.Threshold(options.Share);
    }

    /// <summary>Sets the time of the partition relative to the first broadcast, or to the start of the claim phase.</summary>
    public void ScheduleRelativeTo(Instant phaseStart)
    {
        _start = phaseStart + _options.Start;
        _end = _start + _options.Length;
    }

    /// <summary>The time at which the partition heals.</summary>
    public Instant HealsAt => _end;

    /// <summary>Heals the partition permanently.</summary>
    public void End()
    {
        _start = Instant.Never;
        _end = Instant.Never;
    }

    public bool Holds(Instant at) => _start <= at && at < _end;

    /// <summary>Whether a frame between two peers gets through at a time.</summary>
    public bool Passes(int sender, int receiver, Instant at)
    {
        if (!Holds(at))
            return true;

        var isSenderCutOff = IsCutOff(sender);
        return isSenderCutOff == IsCutOff(receiver) || (_options.IsOneWay && !isSenderCutOff);
    }

    /// <summary>Whether two peers are on opposite sides of the partition.</summary>
    public bool AreOnOppositeSides(int one, int other) => IsCutOff(one) != IsCutOff(other);

    /// <summary>Whether nothing that one peer sends can reach the other between two times.</summary>
    public bool Separates(int sender, int receiver, Instant from, Instant until) =>
        _start <= from && until <= _end && !Passes(sender, receiver, _start);

    private bool IsCutOff(int peer) => StatelessRandom.Bits(_seed, (ulong)peer, 0) < _cutBelow;
}
