using HyperToken.Overlay.Broadcast.Packs;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// The limits for delayed acknowledgements. In a cluster, an acknowledgement waits to travel with other frames, because sending it alone
/// costs as much as sending a message.
/// </summary>
internal static class AckPolicy
{
    /// <summary>The maximum number of delayed acknowledgements. It is less than a publisher's initial window.</summary>
    public const int MaxDelayed = 12;

    /// <summary>The longest delay of an acknowledgement: less than half of a sender's minimum time-out with default settings.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(40);

    /// <summary>After this long without an acknowledgement a link is idle, and the next acknowledgement is sent at once.</summary>
    public static readonly TimeSpan IdleAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether a publisher with these limits can continue while acknowledgements are delayed.</summary>
    public static bool AllowsDelay(PublishSettings publish) => publish.MaxUnacknowledged > MaxDelayed * Pack.MaxMessages;
}
