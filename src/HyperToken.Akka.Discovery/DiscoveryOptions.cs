namespace HyperToken.Discovery;

/// <summary>
/// How an actor system finds services. Properties that are null keep their value from the configuration (<c>akka.discovery.hypertoken</c>).
/// </summary>
public sealed record DiscoveryOptions
{
    /// <summary>
    /// The shared secret that a node needs to look up or register instances: at least 16 characters. If none is configured,
    /// <c>hypertoken.network-secret</c> is used.
    /// </summary>
    public string? Secret { get; init; }

    /// <summary>
    /// The IP address and port on which discovery's own peer listens, such as <c>10.0.0.5:4100</c>. If this, <see cref="Seeds"/> and
    /// <see cref="ContactsPath"/> are all unset, discovery uses the application's peer.
    /// </summary>
    public string? Listen { get; init; }

    /// <summary>
    /// The address that the peer advertises, if it differs from the listening address: <c>ws://host:port/overlay</c> or <c>wss://…</c>.
    /// It has no effect unless the peer listens.
    /// </summary>
    public string? Address { get; init; }

    /// <summary>The bootstrap peers: <c>host:port</c>, <c>wss://…</c>, <c>dns://name:port</c> or <c>file:PATH</c>.</summary>
    public IReadOnlyList<string>? Seeds { get; init; }

    /// <summary>A file in which the peer saves its contacts for the next start.</summary>
    public string? ContactsPath { get; init; }
}

/// <summary>
/// How nodes form a cluster without seed nodes. Properties that are null keep their value from the configuration
/// (<c>akka.discovery.hypertoken.bootstrap</c>).
/// </summary>
public sealed record BootstrapOptions
{
    /// <summary>The name under which the nodes of the cluster find each other. By default, that of the actor system.</summary>
    public string? Service { get; init; }

    /// <summary>
    /// The minimum number of nodes required to form a new cluster: 1 to 32, by default 2. Set it to more than half of all nodes.
    /// </summary>
    public int? RequiredNodes { get; init; }

    /// <summary>How long the set of nodes must stay unchanged before they form a new cluster; by default 5 seconds.</summary>
    public TimeSpan? StableFor { get; init; }
}
