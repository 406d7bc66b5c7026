using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation;

/// <summary>
/// Runs the real overlay classes in virtual time, and counts every frame. It is named after the simulator in
/// docs/explanation/original-design.md.
/// </summary>
public sealed class GossipSimulator
{
    private readonly SimulationOptions _options;

    /// <summary>Prepares a simulation.</summary>
    /// <exception cref="SimulationOptionsException">An option is out of range, or options contradict each other.</exception>
    public GossipSimulator(SimulationOptions options)
    {
        SimulationOptionsValidator.Check(options);
        _options = options;
    }

    /// <summary>Runs the simulation to its end, or until it is stopped. The result then covers what was measured so far.</summary>
    /// <param name="progress">Receives the progress a few times a second.</param>
    /// <param name="stop">Stops the simulation early.</param>
    public SimulationResult Run(IProgress<SimulationProgress>? progress = null, CancellationToken stop = default) =>
        new Runs.SimulationRun(_options, progress, stop).Run();
}
