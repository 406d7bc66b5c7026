using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Chooses the delegate for a subtree: the nearest by round trip in a random sample of trusted (responsive) contacts. Contacts that forward
/// a lot count as much farther away. Otherwise the peers that are close to many, or known to many, would do all the work. Contacts with
/// recent faults count as farther away still.
/// </summary>
internal static class DelegateSelector
{
    /// <summary>
    /// The lowest load that counts. A contact with less than the average gains nothing, because a hostile one that forwards nothing
    /// would otherwise attract most subtrees.
    /// </summary>
    private const float MinLoad = 1;

    /// <summary>A contact with one recent fault counts as about a hundred times as far away, so it is rarely chosen.</summary>
    private const double FaultWeight = 12;

    /// <summary>A contact in another region counts as this many times as far away: round trips alone do not tell zones apart.</summary>
    private const double ForeignFactor = 1_000;

    /// <summary>
    /// Where <see cref="TreeLinks"/> keeps links open, a contact without one counts as this many times as far away. Everything behind it
    /// would wait for the handshake, which only a much lower load is worth.
    /// </summary>
    private const double UnlinkedFactor = 100;

    /// <summary>
    /// In a quiet network, forwarding a few messages raises a contact's load this high. That is no reason for a handshake. If the load
    /// lasts, <see cref="TreeLinks"/> opens a link to another contact.
    /// </summary>
    private const float MaxBurstLoad = 4;

    /// <summary>Returns the delegate, or null if no candidate is trusted.</summary>
    /// <param name="candidates">The contacts in the subtree.</param>
    /// <param name="settings">The number of contacts to compare, and the cost of opening a link.</param>
    /// <param name="turn">The peer's links and the current time.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="scores">The contacts' recent faults.</param>
    /// <param name="isCongested">Whether lines are full. A short queue then saves more time than a short round trip.</param>
    public static Contact? Choose(
        ReadOnlySpan<Candidate> candidates, TreeSettings settings, Turn turn, RandomSource random, NeighbourScores scores, bool isCongested)
    {
        var unlinkedFactor = turn.Neighbours.AreLinksCostly ? UnlinkedFactor : 1 + settings.DialRoundTrips;
        if (turn.Neighbours.AreLinksCostly && !isCongested)
            unlinkedFactor *= LoadFactor(BurstLoadOfLinked(candidates, turn.Neighbours));

        return Choose(candidates, settings.DelegateSample, unlinkedFactor, turn, random, scores, isCongested);
    }

    /// <summary>Like the other overload, with any preference for the contacts that have an open link.</summary>
    public static Contact? Choose(
        ReadOnlySpan<Candidate> candidates,
        int sampleSize,
        double unlinkedFactor,
        Turn turn,
        RandomSource random,
        NeighbourScores scores,
        bool isCongested)
    {
        Contact? best = null;
        var bestMicros = double.MaxValue;
        var ties = 0;
        var left = 0;
        foreach (ref readonly var candidate in candidates)
        {
            if (candidate.Trust == Trust.Trusted)
                left++;
        }

        // Selection sampling (Knuth, algorithm S): every trusted candidate has the same chance.
        var wanted = Math.Min(sampleSize, left);
        foreach (ref readonly var candidate in candidates)
        {
            if (wanted == 0)
                break;
            if (candidate.Trust != Trust.Trusted || random.Next(left--) >= wanted)
                continue;

            wanted--;
            var micros = (isCongested ? 1 : candidate.RoundTripMicros) * LoadFactor(candidate.Load);
            if (unlinkedFactor > 1 && !turn.Neighbours.HasLink(candidate.Contact.Id))
                micros *= unlinkedFactor;
            if (turn.Neighbours.Region.IsForeign(candidate.Contact))
                micros *= ForeignFactor;
            if (scores.Count > 0)
                micros *= Math.Pow(scores.Of(candidate.Contact.Id, turn.Now), -FaultWeight);
            if (micros > bestMicros)
                continue;

            // Break ties at random. While no round trips are known, all candidates are equal, and the first in the bucket would
            // otherwise serve everybody.
            ties = micros == bestMicros ? ties + 1 : 1;
            if (ties > 1 && random.Next(ties) > 0)
                continue;

            best = candidate.Contact;
            bestMicros = micros;
        }

        return best;
    }

    /// <summary>Returns the lowest load among the trusted contacts with an open link, but at most <see cref="MaxBurstLoad"/>.</summary>
    private static float BurstLoadOfLinked(ReadOnlySpan<Candidate> candidates, PeerNeighbours neighbours)
    {
        var lowest = MaxBurstLoad;
        foreach (ref readonly var candidate in candidates)
        {
            if (candidate.Load < lowest && candidate.Trust == Trust.Trusted && neighbours.HasLink(candidate.Contact.Id))
                lowest = candidate.Load;
        }

        return lowest;
    }

    /// <summary>The sixth power of the load: a contact that forwards a quarter more than others counts as four times as far away.</summary>
    private static double LoadFactor(float load)
    {
        double counted = Math.Max(MinLoad, load);
        var cubed = counted * counted * counted;
        return cubed * cubed;
    }
}

/// <summary>A contact that could serve a subtree.</summary>
/// <param name="Contact">The contact.</param>
/// <param name="Distance">Its distance from this peer.</param>
/// <param name="Trust">Whether it is considered alive.</param>
/// <param name="RoundTripMicros">Its round trip in microseconds, measured or estimated.</param>
/// <param name="Load">The amount it forwards relative to other peers, where 1 is the average.</param>
internal readonly record struct Candidate(Contact Contact, Distance Distance, Trust Trust, int RoundTripMicros, float Load);
