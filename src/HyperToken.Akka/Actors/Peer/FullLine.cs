using HyperToken.Overlay.Supernode;

namespace HyperToken.Actors;

/// <summary>When and how the log and <c>status</c> tell of a full line.</summary>
internal static class FullLine
{
    private const string Consequence = "broadcasts wait for seconds. Add bandwidth or supernodes, or publish less.";

    /// <summary>Congestion control keeps a full line's peak just above this. <c>docker/alerts.yml</c> uses it too.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(2.5);

    /// <summary>The log ignores short bursts.</summary>
    public static readonly TimeSpan WarningDelay = 2 * Delay;

    /// <summary>A leaf sees only late acknowledgements, and cannot tell in which direction they were delayed.</summary>
    public static string Describe(RoleSnapshot? role) => role?.Primary is { } supernode
        ? $"The line of supernode {supernode.Id.ShortId} is full, or that of this leaf: {Consequence}"
        : $"This peer's line is full, or most of its receivers are overloaded: {Consequence}";
}
