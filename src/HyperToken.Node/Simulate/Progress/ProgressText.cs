using System.Globalization;
using System.Text;
using HyperToken.Simulation;
using HyperToken.Simulation.Results;

namespace HyperToken.Node.Simulate.Progress;

/// <summary>Describes the progress of simulation runs. It remembers when a phase began, to estimate how long it will take.</summary>
internal sealed class ProgressText
{
    /// <summary>An estimate is unreliable until the phase has run this long.</summary>
    private static readonly TimeSpan MinTimeForEstimate = TimeSpan.FromSeconds(1);

    private (int Run, SimulationPhase Phase) _phase;
    private (TimeSpan Elapsed, double Done) _start;

    /// <summary>Returns the main figures of a run that has ended.</summary>
    public static string OfEnded(int run, int runs, SimulationResult result)
    {
        var text = new StringBuilder();
        var topology = result.Topology.ToString().ToLowerInvariant();
        text.Append(CultureInfo.InvariantCulture, $"run {run} of {runs}, {result.Peers} peers {topology}: ended");
        if (result is { DeliveryRate: { } rate, CopiesPerPeer: { } copies, LatencyMs: { } latency })
        {
            // Rounding must not hide a miss.
            text.Append(CultureInfo.InvariantCulture, $", {Math.Floor(rate * 10_000) / 100:0.##} % delivered, {copies:0.00} copies");
            text.Append(CultureInfo.InvariantCulture, $", p50 {latency.P50:0} ms, p99 {latency.P99:0} ms");
        }

        return text.ToString();
    }

    public string UpdateAndFormat(SimulationBatchProgress batch)
    {
        var (run, runs, options, progress) = batch;
        if (_phase != (run, progress.Phase))
        {
            _phase = (run, progress.Phase);
            _start = (progress.Elapsed, progress.Done ?? 0);
        }

        var text = new StringBuilder();
        if (runs > 1)
            text.Append(CultureInfo.InvariantCulture, $"run {run} of {runs}, ");

        var topology = options.Topology.ToString().ToLowerInvariant();
        text.Append(CultureInfo.InvariantCulture, $"{options.Peers} peers {topology}: {Name(progress.Phase)}");
        if (progress.Done is { } done)
            text.Append(CultureInfo.InvariantCulture, $" {Math.Floor(done * 100):0} %");

        text.Append(CultureInfo.InvariantCulture, $", {progress.Events / 1e6:0.0} M events, {progress.EventsPerSecond / 1e6:0.00} M/s");
        if (TimeLeft(progress) is { } left)
            text.Append(CultureInfo.InvariantCulture, $", {left.TotalSeconds:0} s left");

        return text.ToString();
    }

    /// <summary>Estimates the rest of the phase from the time that the first part took.</summary>
    private TimeSpan? TimeLeft(SimulationProgress progress)
    {
        var took = progress.Elapsed - _start.Elapsed;
        return progress.Done is { } done && done < 1 && done > _start.Done && took >= MinTimeForEstimate
            ? took * ((1 - done) / (done - _start.Done))
            : null;
    }

    private static string Name(SimulationPhase phase) => phase switch
    {
        SimulationPhase.Building => "building",
        SimulationPhase.Settling => "maintenance",
        SimulationPhase.LookingUp => "lookups",
        SimulationPhase.Claiming => "claims",
        _ => "broadcasts",
    };
}
