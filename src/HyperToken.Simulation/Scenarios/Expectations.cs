using HyperToken.Simulation.Options.Settings.Forms;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Scenarios;

/// <summary>The expectations for a run of a scenario.</summary>
internal sealed class Expectations
{
    /// <summary>No expectations.</summary>
    public static readonly Expectations None = new([], null);

    internal Expectations(IReadOnlyList<Limit> limits, Comparison? comparison)
    {
        Limits = limits;
        Comparison = comparison;
    }

    /// <summary>The limits for figures.</summary>
    public IReadOnlyList<Limit> Limits { get; }

    /// <summary>The comparison with another case (the runs that share a name in the scenario), or null.</summary>
    public Comparison? Comparison { get; }

    /// <summary>Returns a description of each limit that a result violates, in order.</summary>
    public IEnumerable<string> BrokenBy(SimulationResult result) => Limits.Select(limit => limit.BrokenBy(result)).OfType<string>();

    /// <summary>Combines two sets of expectations. Where both set the same limit, or a comparison, this one wins.</summary>
    internal Expectations WithFallback(Expectations fallback) => new(
        [.. Limits, .. fallback.Limits.Where(theirs => !Limits.Any(own => own.Figure == theirs.Figure && own.Kind == theirs.Kind))],
        Comparison ?? fallback.Comparison);

    /// <summary>Combines two sets of expectations and keeps all limits.</summary>
    internal Expectations And(Expectations other) => new([.. Limits.Union(other.Limits)], Comparison ?? other.Comparison);
}

/// <summary>A limit for a figure.</summary>
/// <param name="Figure">The figure.</param>
/// <param name="Kind">Whether it is an upper or a lower limit.</param>
/// <param name="Bound">The value of the limit, inclusive.</param>
internal sealed record Limit(ResultFigure Figure, LimitKind Kind, double Bound)
{
    // Compensates for rounding errors: a share of exactly 1 may be computed as slightly less.
    private const double Noise = 1e-12;

    /// <summary>
    /// Describes how a result violates the limit, such as <c>copiesPerPeer is 1.2, at most 1.005 allowed</c>. Returns null if it does not.
    /// </summary>
    public string? BrokenBy(SimulationResult result)
    {
        ArgumentNullException.ThrowIfNull(result);
        var allowed = $"{(Kind == LimitKind.AtMost ? "at most" : "at least")} {NumberText.Write(Bound)} allowed";
        if (Figure.Of(result) is not { } value)
            return $"{Figure.Name} has no value, {allowed}";

        var isMet = Kind == LimitKind.AtMost ? value <= Bound + Noise : value >= Bound - Noise;
        return isMet ? null : $"{Figure.Name} is {NumberText.Write(value)}, {allowed}";
    }
}

/// <summary>The kind of a limit.</summary>
internal enum LimitKind
{
    /// <summary>An upper limit.</summary>
    AtMost = 0,

    /// <summary>A lower limit.</summary>
    AtLeast = 1,
}

/// <summary>
/// Requires the runs of one case to do about as well as those of another with the same peers, topology, plan and way of building the
/// network. It compares the average copies, payloads and control frames sent, and the 99th percentile of the latency over the deliveries
/// of all runs.
/// </summary>
/// <param name="Case">The name of the other case.</param>
/// <param name="Share">The relative amount by which a figure may exceed the other one, at least 0.</param>
internal sealed record Comparison(string Case, double Share);
