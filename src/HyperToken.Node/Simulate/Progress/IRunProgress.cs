using HyperToken.Simulation;

namespace HyperToken.Node.Simulate.Progress;

/// <summary>Shows the progress of simulation runs, or of a fault search (<c>simulate --search</c>).</summary>
internal interface IRunProgress : IProgress<SimulationBatchProgress>, IProgress<SearchProgress>
{
    /// <summary>Shows a line that later progress does not overwrite.</summary>
    void Keep(string line);

    /// <summary>Clears the progress display.</summary>
    void End();
}
