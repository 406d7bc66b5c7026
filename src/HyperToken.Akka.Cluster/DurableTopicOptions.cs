namespace HyperToken.Clustering;

/// <summary>Declares a durable topic. A string converts to a declaration with the defaults, and a null option keeps its default.</summary>
/// <param name="Topic">A topic or a pattern. All topics of a pattern share their replicas and their budget.</param>
/// <example><code>options.DurableTopics = ["orders", new("invoices.>") { Replicas = 5, Copies = 3 }];</code></example>
public sealed record DurableTopicOptions(string Topic)
{
    /// <summary>The number of nodes that keep each message: 1 to 9, by default 3.</summary>
    public int? Replicas { get; init; }

    /// <summary>The number of nodes that have a message when its publish call completes: by default 2, and at most all replicas.</summary>
    public int? Copies { get; init; }

    /// <summary>
    /// The number of copies without which a publish call is refused, even if the cluster has fewer members: by default 2, or 1 if
    /// <see cref="Copies"/> is 1 or in a single process.
    /// </summary>
    public int? MinCopies { get; init; }

    /// <summary>Whether messages are accepted although no node has a log file. A stop of all nodes then loses them.</summary>
    public bool InMemory { get; init; }

    /// <summary>How long confirmed messages stay; by default as long as broadcasts. Unconfirmed ones stay whatever their age.</summary>
    public TimeSpan? KeepFor { get; init; }

    /// <summary>The budget on each replica, at least 1 MiB; by default as much as broadcasts have. A full topic refuses messages.</summary>
    public long? KeepBytes { get; init; }

    /// <summary>
    /// The types whose messages are dropped if no subscription handles them, as <c>hypertoken status</c> names them, such as
    /// <c>["Shop.Refund"]</c>. Messages of other types are kept until they have a handler.
    /// </summary>
    public IReadOnlyList<string>? IgnoredTypes { get; init; }

    /// <summary>Declares a topic or a pattern with the defaults.</summary>
    public static implicit operator DurableTopicOptions(string topic) => new(topic);
}
