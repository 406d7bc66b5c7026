namespace HyperToken.Simulation.Options;

/// <summary>Large broadcasts among small ones.</summary>
/// <param name="Size">The payload of a large broadcast in bytes, 1 to <see cref="SimulationOptions.MaxSize"/>.</param>
/// <param name="Every">
/// The interval between large broadcasts, counted in broadcasts, 2 to 100,000. With 10, every tenth broadcast is large.
/// </param>
public sealed record LargeBroadcastOptions(int Size, int Every)
{
    /// <summary>Whether the broadcast with this number, counted from 0, is a large one.</summary>
    internal bool Includes(int number) => (number + 1) % Every == 0;
}
