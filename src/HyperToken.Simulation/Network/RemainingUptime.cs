using HyperToken.Simulation.Engine;

namespace HyperToken.Simulation.Network;

/// <summary>
/// The remaining time of a session (a peer's uptime under churn) that is observed at a random moment. Long sessions are observed more often
/// than short ones, and the moment may be anywhere within them. It uses only integer arithmetic, so all machines agree.
/// </summary>
internal sealed class RemainingUptime
{
    private const int SessionBits = 12;
    private readonly long[] _ends = new long[1 << SessionBits];

    /// <summary>Prepares the distribution.</summary>
    /// <param name="sessions">The distribution of session lengths. Each is at most 2^50, so that their sum cannot overflow.</param>
    public RemainingUptime(Quantiles sessions)
    {
        var end = 0L;
        for (var i = 0; i < _ends.Length; i++)
        {
            // Sample the middle of each of the equally likely ranges of session lengths.
            end += Math.Max(1, sessions.At(((2UL * (ulong)i) + 1) << (63 - SessionBits)));
            _ends[i] = end;
        }
    }

    /// <summary>
    /// Returns the remaining time for 64 random bits, at least 1. It places all sessions end to end, picks a random moment, and
    /// returns the time until the end of the session at that moment.
    /// </summary>
    public long At(ulong bits)
    {
        var moment = StatelessRandom.Below(bits, _ends[^1]);
        var index = Array.BinarySearch(_ends, moment + 1);
        return _ends[index < 0 ? ~index : index] - moment;
    }
}
