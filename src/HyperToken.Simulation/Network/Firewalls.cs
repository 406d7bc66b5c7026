using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Network;

/// <summary>
/// Decides which peers can open a link to which. An open link always carries frames in both directions. The first peer is exempt, because
/// all others join through it.
/// </summary>
internal sealed class Firewalls(SimulationOptions options)
{
    private readonly ulong _natSeed = options.Seed ^ StatelessRandom.Salt("nat");
    private readonly ulong _pairSeed = options.Seed ^ StatelessRandom.Salt("blocked pairs");
    private readonly ulong _natBelow = StatelessRandom.Threshold(options.Nat);
    private readonly ulong _blockedBelow = StatelessRandom.Threshold(options.BlockedPairs);

    public bool IsBehindNat(int peer) => peer != 0 && StatelessRandom.Bits(_natSeed, (ulong)peer, 0) < _natBelow;

    public bool CanDial(int dialler, int listener) => !IsBehindNat(listener) && !AreBlocked(dialler, listener);

    private bool AreBlocked(int one, int other) =>
        one != 0 && other != 0 && StatelessRandom.Bits(_pairSeed, (ulong)Math.Min(one, other), (ulong)Math.Max(one, other)) < _blockedBelow;
}
