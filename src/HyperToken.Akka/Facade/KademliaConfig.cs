using HyperToken.Overlay.Kademlia;

namespace HyperToken;

/// <summary>Settings of Kademlia, for a <see cref="RoutedPeerManager"/>.</summary>
public sealed record KademliaConfig
{
    private static readonly KademliaSettings Defaults = new();

    /// <summary>
    /// How many contacts a bucket holds and a lookup returns: 1 to 255, default 20. Unless it is set, lookups query additional contacts
    /// while queries fail.
    /// </summary>
    public int K { get => ExplicitK ?? Defaults.K; init => ExplicitK = value; }

    /// <summary>How many queries a lookup has in flight: 1 to 32, default 3. Unless it is set, it rises while queries fail.</summary>
    public int Alpha { get => ExplicitAlpha ?? Defaults.Alpha; init => ExplicitAlpha = value; }

    /// <summary>How long a bucket may go unused before the peer refreshes it: 1 s to 7 d, default 1 h.</summary>
    public TimeSpan BucketRefreshInterval { get; init; } = Defaults.BucketRefresh;

    /// <summary>How many new contacts may wait for a place in a full bucket: 0 to 255, default 8.</summary>
    public int ReplacementCacheSize { get; init; } = Defaults.ReplacementCacheSize;

    internal int? ExplicitK { get; private init; }

    internal int? ExplicitAlpha { get; private init; }
}
