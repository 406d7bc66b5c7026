using System.Numerics;

namespace HyperToken.Overlay;

/// <summary>
/// A peer's only source of randomness: SplitMix64 (Steele, Lea and Flood 2014). It has 8 bytes of state and returns the same
/// numbers for the same random seed on every machine. It is not fit for secrets: keys and nonces come from the operating
/// system.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RandomSource
{
    private const ulong Increment = 0x9E3779B97F4A7C15UL;
    private ulong _state;

    /// <summary>Starts the sequence that belongs to a random seed.</summary>
    public RandomSource(ulong seed) => _state = seed;

    /// <summary>Returns 64 random bits.</summary>
    public ulong NextBits()
    {
        var bits = Mix(_state);
        _state += Increment;
        return bits;
    }

    /// <summary>Scrambles 64 bits. The result is the first number of the source with this random seed.</summary>
    public static ulong Mix(ulong bits)
    {
        bits += Increment;
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9UL;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EBUL;
        return bits ^ (bits >> 31);
    }

    /// <summary>Returns a random number from 0 to <paramref name="exclusiveMax"/> - 1.</summary>
    /// <param name="exclusiveMax">The upper bound, at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="exclusiveMax"/> is below 1.</exception>
    public int Next(int exclusiveMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(exclusiveMax, 1);

        // Multiply-shift instead of a modulo: the bias is below 2^-32 for the small ranges used here.
        return (int)Math.BigMul(NextBits(), (ulong)exclusiveMax, out _);
    }

    /// <summary>Shuffles the items (Fisher and Yates).</summary>
    public void Shuffle<T>(Span<T> items)
    {
        for (var i = items.Length - 1; i > 0; i--)
        {
            var j = Next(i + 1);
            (items[i], items[j]) = (items[j], items[i]);
        }
    }

    /// <summary>Creates a source whose sequence is independent of this one.</summary>
    public RandomSource Fork() => new(BitOperations.RotateLeft(NextBits(), 17) ^ 0xD1B54A32D192ED03UL);
}
