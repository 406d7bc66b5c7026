namespace HyperToken.Overlay.Peer.Channels;

/// <summary>The limits of channels, as under <c>hypertoken.channels</c>.</summary>
internal sealed record ChannelSettings
{
    /// <summary>The number of channels that the application may join. The host enforces it.</summary>
    public int MaxJoined { get; init; } = 1024;

    /// <summary>The number of channels that a peer carries for leaves, and again that of those it carries for a relay's pages.</summary>
    public int MaxCarried { get; init; } = 8192;

    public int MaxCarriedPerLeaf { get; init; } = 1024;

    /// <summary>The number of links to other participants that do not count towards the peer's own limit.</summary>
    public int MaxLinks { get; init; } = 512;
}
