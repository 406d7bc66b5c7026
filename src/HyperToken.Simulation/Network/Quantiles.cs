namespace HyperToken.Simulation.Network;

/// <summary>
/// Quantile functions as tables of integers. They are computed only from additions, multiplications and divisions, which IEEE 754 defines
/// exactly. Library functions such as logarithms may differ between machines, and would change the simulation.
/// </summary>
internal sealed class Quantiles
{
    private const int Bits = 14;

    // The cumulative probability of each table entry. 0 and 1 are moved inwards by half a step, because their quantiles may be infinite.
    private static readonly double[] Shares =
        [.. Enumerable.Range(0, (1 << Bits) + 1).Select(step => Math.Clamp(step, 0.5, (1 << Bits) - 0.5) / (1 << Bits))];

    // Cached, because these quantiles take longer to compute than a small network takes to simulate.
    private static readonly Lazy<double[]> StandardNormal = new(() => [.. Shares.Select(Normal)]);

    private readonly long[] _table;

    private Quantiles(IEnumerable<double> values, long min, long max) =>
        _table = [.. values.Select(value => (long)Math.Clamp(value, min, max))];

    /// <summary>Creates a log-normal distribution: exp(N(ln median, sigma)).</summary>
    public static Quantiles LogNormal(double median, double sigma, long min, long max) =>
        new(StandardNormal.Value.Select(normal => median * Exp(sigma * normal)), min, max);

    /// <summary>Creates a Weibull distribution with a given mean. Shape 1 is the exponential distribution.</summary>
    public static Quantiles Weibull(double mean, double shape, long min, long max)
    {
        // With scale 1 the mean is Γ(1 + 1/shape). Estimate it from the table instead of implementing Γ.
        static double Raw(double share, double shape) => Exp(Ln(-Ln(1 - share)) / shape);
        var sum = 0.0;
        for (var i = 0; i < 1 << Bits; i++)
            sum += Raw((i + 0.5) / (1 << Bits), shape);

        var scale = mean / (sum / (1 << Bits));
        return new Quantiles(Shares.Select(share => scale * Raw(share, shape)), min, max);
    }

    /// <summary>Returns the quantile for 64 random bits.</summary>
    public long At(ulong bits)
    {
        var index = (int)(bits >> (64 - Bits));
        var fraction = (long)((bits << Bits) >> 32);
        var low = _table[index];
        return low + (long)(((Int128)(_table[index + 1] - low) * fraction) >> 32);
    }

    /// <summary>Computes the natural logarithm with the series of the inverse hyperbolic tangent.</summary>
    internal static double Ln(double x)
    {
        const double Ln2 = 0.693147180559945309417232121458;
        var exponent = 0;
        for (; x > 1.5; x /= 2)
            exponent++;
        for (; x < 0.75; x *= 2)
            exponent--;

        var y = (x - 1) / (x + 1);
        var square = y * y;
        var sum = 0.0;
        var power = y;
        for (var n = 1; n < 60; n += 2, power *= square)
            sum += power / n;

        return (2 * sum) + (exponent * Ln2);
    }

    /// <summary>Computes e to the power of x with its Taylor series, after halving x repeatedly.</summary>
    internal static double Exp(double x)
    {
        const int Halvings = 12;
        var small = x / (1 << Halvings);
        var sum = 1.0;
        var term = 1.0;
        for (var n = 1; n < 20; n++)
            sum += term *= small / n;

        for (var i = 0; i < Halvings; i++)
            sum *= sum;

        return sum;
    }

    /// <summary>Computes the quantile of the standard normal distribution by bisection.</summary>
    internal static double Normal(double share)
    {
        double low = -8, high = 8;
        for (var i = 0; i < 60; i++)
        {
            var middle = (low + high) / 2;
            if (Cumulative(middle) < share)
                low = middle;
            else
                high = middle;
        }

        return (low + high) / 2;
    }

    private static double Cumulative(double x)
    {
        const double InverseRootOfTwoPi = 0.398942280401432677939946059934;
        var sum = x;
        var term = x;
        for (var n = 1; sum + term != sum; n++)
            sum += term *= x * x / ((2 * n) + 1);

        return 0.5 + (sum * InverseRootOfTwoPi * Exp(-x * x / 2));
    }
}
