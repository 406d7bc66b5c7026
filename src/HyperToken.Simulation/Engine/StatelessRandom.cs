using HyperToken.Overlay;

namespace HyperToken.Simulation.Engine;

/// <summary>
/// Derives random-looking numbers from their arguments alone (the chained finaliser of SplitMix64). The value drawn for a link or a frame
/// is therefore the same, in whichever order it is requested. It uses only integer arithmetic, so all machines agree.
/// </summary>
internal static class StatelessRandom
{
    /// <summary>Returns 64 bits for a random seed and two numbers.</summary>
    public static ulong Bits(ulong seed, ulong a, ulong b) => Mix(Mix(seed ^ Mix(a)) ^ b);

    /// <summary>Scrambles 64 bits.</summary>
    public static ulong Mix(ulong bits) => RandomSource.Mix(bits);

    /// <summary>Maps 64 random bits to a number from 0 to <paramref name="exclusiveMax"/> - 1.</summary>
    public static long Below(ulong bits, long exclusiveMax) => (long)Math.BigMul(bits, (ulong)exclusiveMax, out _);

    /// <summary>Returns the bound that 64 random bits stay below with the given probability, 0 to 1.</summary>
    public static ulong Threshold(double probability) => probability <= 0 ? 0 : (ulong)(probability * 18446744073709551615.0);

    /// <summary>Turns a word into a number, so that different uses of one random seed do not collide.</summary>
    public static ulong Salt(string purpose)
    {
        var hash = 14695981039346656037UL;
        foreach (var letter in purpose)
            hash = (hash ^ letter) * 1099511628211UL;

        return hash;
    }
}
