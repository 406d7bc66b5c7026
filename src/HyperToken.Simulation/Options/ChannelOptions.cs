namespace HyperToken.Simulation.Options;

/// <summary>Channels with random members. The broadcasts are then made in each of them, and not to the whole network.</summary>
/// <param name="Count">The number of channels, 1 to 100,000.</param>
/// <param name="Members">The number of members of each, at least 2.</param>
public sealed record ChannelOptions(int Count, int Members)
{
    /// <summary>The number of members of one further channel, which is measured separately, or null for no such channel.</summary>
    public int? LargeMembers { get; init; }

    internal long Memberships => ((long)Count * Members) + (LargeMembers ?? 0);
}
