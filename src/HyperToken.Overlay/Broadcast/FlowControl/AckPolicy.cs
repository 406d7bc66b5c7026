using HyperToken.Overlay.Broadcast.Packs;

namespace HyperToken.Overlay.Broadcast;

/// <summary>How long acknowledgements may wait for other frames in a cluster, where each costs as much as a message.</summary>
internal static class AckPolicy
{
    /// <summary>The number of acknowledgements that may wait together. It is less than an origin's first window.</summary>
    public const int MaxDelayed = 12;

    /// <summary>Less than half of the shortest time for which a sender waits by default.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(40);

    /// <summary>After this long without an acknowledgement a link is quiet, and the next one leaves at once.</summary>
    public static readonly TimeSpan BusyFor = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether publishers with these limits can go on while acknowledgements wait.</summary>
    public static bool Suits(PublishSettings publish) => publish.MaxUnacknowledged > MaxDelayed * Pack.MaxMessages;
}
