using HyperToken.Simulation.Search;

namespace HyperToken.Node.Simulate.Search;

/// <summary>Searches random scenarios for protocol faults, as <see cref="FaultSearch.Run"/> does.</summary>
/// <param name="options">The options of the search.</param>
/// <param name="count">How many random seeds to run.</param>
/// <param name="firstSeed">The first random seed; the others follow.</param>
/// <param name="progress">Called after every seed, by one thread at a time.</param>
/// <param name="stop">Ends the search early.</param>
internal delegate IReadOnlyList<FaultFinding> FaultSearcher(
    FaultSearchOptions options, int count, ulong firstSeed, IProgress<FaultSearchProgress> progress, CancellationToken stop);
