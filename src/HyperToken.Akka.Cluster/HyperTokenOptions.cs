namespace HyperToken.Clustering;

/// <summary>
/// The settings that a service usually chooses in code. A null option falls back to the section <c>HyperToken</c> of the host's
/// configuration, which accepts every setting, and then to HOCON.
/// </summary>
public sealed class HyperTokenOptions
{
    /// <inheritdoc cref="ClusterPeerOptions.Role"/>
    public string? Role { get; set; }

    /// <inheritdoc cref="ClusterPeerOptions.Address"/>
    public string? Address { get; set; }

    /// <summary>The name of the network. Peers whose names differ do not link (<c>hypertoken.network</c>).</summary>
    public string? Network { get; set; }

    /// <summary>The secret that all peers share, at least 16 characters (<c>hypertoken.network-secret</c>).</summary>
    public string? NetworkSecret { get; set; }

    /// <summary>
    /// The port for TLS links between members, which bypass Akka.Remote; 0 for any free port (<c>hypertoken.link.cluster-port</c>).
    /// </summary>
    public int? ClusterPort { get; set; }

    /// <summary>The patterns of the topics that travel only to their subscribers (<c>hypertoken.topics.selective</c>).</summary>
    public IReadOnlyList<string>? SelectiveTopics { get; set; }

    /// <summary>
    /// The topics whose messages stay on replicas until they are confirmed, such as <c>["orders"]</c> (<c>hypertoken.topics.durable</c>).
    /// </summary>
    public IReadOnlyList<DurableTopicOptions>? DurableTopics { get; set; }

    /// <summary>Has no effect, because all topics use System.Text.Json.</summary>
    public bool? FastJson { get; set; }

    /// <summary>The log file, which needs the package HyperToken.Akka.Sqlite (<c>hypertoken.log.path</c>).</summary>
    public string? LogPath { get; set; }

    /// <summary>
    /// How long the log file keeps a message (<c>hypertoken.log.keep-for</c>), unless the file reaches <c>hypertoken.log.keep-bytes</c>
    /// first. Without a log file, the limits of <c>hypertoken.broadcast.repair</c> apply.
    /// </summary>
    public TimeSpan? KeepFor { get; set; }

    /// <summary>
    /// How many messages a named subscription or a whole group may receive, counted from its oldest unconfirmed one
    /// (<c>hypertoken.log.max-unconfirmed</c>). If it is set, a message that keeps failing eventually blocks later ones.
    /// </summary>
    public int? MaxUnconfirmed { get; set; }

    /// <summary>
    /// How long a named subscription or a group has to confirm a message before it is redelivered (<c>hypertoken.log.confirm-timeout</c>).
    /// A subscription's own <c>Timeout</c> overrides it.
    /// </summary>
    public TimeSpan? ConfirmTimeout { get; set; }
}
