using HyperToken.Simulation;

namespace HyperToken.Node.Simulate.Progress;

/// <summary>Shows the progress of runs or of a search.</summary>
internal interface IRunProgress : IProgress<SimulationBatchProgress>, IProgress<SearchProgress>
{
    /// <summary>Clears the progress display.</summary>
    void End();
}
