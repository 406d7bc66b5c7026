using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Network;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Runs;

/// <summary>
/// The times at which each peer leaves and returns, drawn at random or read from a trace. At the start, all peers are up.
/// </summary>
/// <param name="absences">Returns a peer's absences in order, in microseconds from the start. The sequence may be infinite.</param>
/// <param name="seed">The random seed.</param>
internal sealed class ChurnSchedule(Func<int, IEnumerable<(long Leaves, long Returns)>> absences, ulong seed)
{
    /// <summary>The number of bootstrap peers that a returning peer knows. Some of them may be down.</summary>
    public const int BootstrapPeerCount = 4;

    private const int MaxBootstrapDraws = 4 * BootstrapPeerCount;
    private const long ShortestMicros = 1_000;
    private const long LongestMicros = 1L << 50;
    private readonly ulong _bootstrapChoiceSeed = seed ^ StatelessRandom.Salt("churn seeds");

    public ChurnSchedule(ChurnOptions options, ulong seed)
        : this(DrawAbsences(options, seed ^ StatelessRandom.Salt("churn")), seed)
    {
    }

    /// <summary>Returns a simulation's schedule, or null if it has no churn.</summary>
    public static ChurnSchedule? Of(SimulationOptions options) => options switch
    {
        { Churn: { } churn } => new(churn, options.Seed),
        { ChurnTrace: { } trace } => new(
            peer => trace.AbsencesOf(peer).Select(each => ((long)each.Leaves.TotalMicroseconds, (long)each.Returns.TotalMicroseconds)),
            options.Seed),
        _ => null,
    };

    /// <summary>Returns a peer's absences that begin before <paramref name="until"/>, in order.</summary>
    /// <param name="peer">The peer's index.</param>
    /// <param name="start">The start of the churn.</param>
    /// <param name="until">The end of the churn.</param>
    public IEnumerable<(Instant Leaves, Instant Returns)> AbsencesOf(int peer, Instant start, Instant until) =>
        absences(peer)
            .Select(each => (Leaves: new Instant(start.Micros + each.Leaves), Returns: new Instant(start.Micros + each.Returns)))
            .TakeWhile(each => each.Leaves < until);

    /// <summary>Whether a peer is up at a time, and has been for at least the given duration or since the start.</summary>
    public bool IsUp(int peer, Instant start, Instant at, TimeSpan forAtLeast)
    {
        // A peer counts as down at the moment it leaves, and as up at the moment it returns.
        foreach (var (leaves, returns) in AbsencesOf(peer, start, at + TimeSpan.FromMicroseconds(1)))
        {
            if (leaves <= at && at < returns + forAtLeast)
                return false;
        }

        return true;
    }

    /// <summary>Returns the bootstrap peers for a peer's nth return: random ones that were up at the start.</summary>
    public Contact[] BootstrapPeersOf(int peer, int returnNumber, int[] upAtStart, Contact[] contacts)
    {
        var chosen = new List<Contact>(BootstrapPeerCount);
        for (var n = 0UL; n < MaxBootstrapDraws && upAtStart.Length > 0 && chosen.Count < BootstrapPeerCount; n++)
        {
            var bits = StatelessRandom.Mix(StatelessRandom.Bits(_bootstrapChoiceSeed, (ulong)peer, (ulong)returnNumber) ^ n);
            var other = upAtStart[StatelessRandom.Below(bits, upAtStart.Length)];
            if (other != peer && !chosen.Contains(contacts[other]))
                chosen.Add(contacts[other]);
        }

        return [.. chosen];
    }

    /// <summary>
    /// Returns a generator of random absences. The times depend only on the random seed, the peer and the number of its earlier sessions,
    /// so they can be computed in any order. Each peer begins in the middle of a session.
    /// </summary>
    private static Func<int, IEnumerable<(long, long)>> DrawAbsences(ChurnOptions options, ulong seed)
    {
        var sessions = Quantiles.Weibull(options.MeanSession.TotalMicroseconds, options.Shape, ShortestMicros, LongestMicros);

        // Downtimes are exponential (Weibull shape 1), with a minimum of 0.
        var downtimes = Quantiles.Weibull(options.MeanDowntime.TotalMicroseconds, 1, 0, LongestMicros);
        var remaining = new RemainingUptime(sessions);
        return AbsencesOfPeer;

        IEnumerable<(long, long)> AbsencesOfPeer(int peer)
        {
            var leaves = remaining.At(StatelessRandom.Bits(seed, (ulong)peer, 0));
            for (var n = 1UL; ; n += 2)
            {
                var returns = leaves + downtimes.At(StatelessRandom.Bits(seed, (ulong)peer, n));
                yield return (leaves, returns);
                leaves = returns + sessions.At(StatelessRandom.Bits(seed, (ulong)peer, n + 1));
            }
        }
    }
}
