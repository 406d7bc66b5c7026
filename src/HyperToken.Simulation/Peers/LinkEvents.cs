using HyperToken.Overlay.Identity;

namespace HyperToken.Simulation.Peers;

/// <summary>
/// Notifies a peer that the other side has opened or closed a link. Links are connections, so notices are never lost, except in a
/// partition.
/// </summary>
internal sealed class LinkNotice
{
    public static readonly LinkNotice Opened = new();

    public static readonly LinkNotice Closed = new();

    /// <summary>The other side has crashed: it has restarted without the link, or the keep-alive has timed out.</summary>
    public static readonly LinkNotice Reset = new();

    private LinkNotice()
    {
    }
}

/// <summary>Reports that a link has finished opening.</summary>
/// <param name="Other">The index of the peer at the other end.</param>
internal sealed record LinkDialled(int Other);

/// <summary>Reports that nobody has answered an attempt to open a link, and the machine has given up.</summary>
internal sealed record DialTimedOut(Contact Contact);

/// <summary>Reports that a link, or the attempt to open it, has timed out.</summary>
/// <param name="Other">The index of the peer at the other end.</param>
/// <param name="IsLost">Whether the link was open before. Otherwise the attempt to open it has failed.</param>
internal sealed record LinkBreak(int Other, bool IsLost)
{
    /// <summary>The time after which the machine gives up.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time after which a live machine notices that its idle link leads to a dead one, as with the default of <c>link.keep-alive</c>.
    /// </summary>
    public static readonly TimeSpan KeepAliveTimeout = TimeSpan.FromSeconds(50);
}
