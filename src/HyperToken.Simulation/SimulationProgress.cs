using System.ComponentModel;

namespace HyperToken.Simulation;

/// <summary>The progress of a simulation.</summary>
/// <param name="Phase">The current phase.</param>
/// <param name="Done">The completed share of the phase, 0 to 1, or null if it is unknown.</param>
/// <param name="Events">The number of events processed so far.</param>
/// <param name="EventsPerSecond">The current number of events processed per second.</param>
/// <param name="Elapsed">The real time since the start.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SimulationProgress(SimulationPhase Phase, double? Done, long Events, double EventsPerSecond, TimeSpan Elapsed);

/// <summary>A phase of a simulation.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SimulationPhase
{
    /// <summary>Peers join, or their routing tables are generated.</summary>
    Building = 0,

    /// <summary>Maintenance rounds run, or peers settle into their roles.</summary>
    Settling = 1,

    /// <summary>Random lookups run.</summary>
    LookingUp = 2,

    /// <summary>Broadcasts are published and delivered.</summary>
    Broadcasting = 3,

    /// <summary>Claims are made, kept and found.</summary>
    Claiming = 4,
}
