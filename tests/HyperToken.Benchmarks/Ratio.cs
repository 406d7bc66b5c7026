namespace HyperToken.Benchmarks;

/// <summary>One figure, measured in turns for another system or build and for this one.</summary>
/// <param name="Name">The name of the figure.</param>
/// <param name="MoreIsBetter">Whether this build should have the higher figure.</param>
/// <param name="Rounds">Both figures of each round.</param>
internal sealed record Ratio(string Name, bool MoreIsBetter, IReadOnlyList<(double Theirs, double Ours)> Rounds)
{
    public double Theirs => MedianOf(Rounds.Select(round => round.Theirs));

    public double Ours => MedianOf(Rounds.Select(round => round.Ours));

    /// <summary>Our figure divided by theirs for each round, so that background load affects both sides.</summary>
    public IEnumerable<double> Each => Rounds.Select(round => round.Ours / round.Theirs);

    public double Median => MedianOf(Each);

    public double Worst => MoreIsBetter ? Each.Min() : Each.Max();

    public static double MedianOf(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
