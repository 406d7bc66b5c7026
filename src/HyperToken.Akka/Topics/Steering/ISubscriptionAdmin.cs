namespace HyperToken.Topics;

/// <summary>
/// Lists and manages the named subscriptions and groups of a whole cluster, from any of its nodes. Outside a cluster it reaches this peer's
/// named subscriptions, and the groups that its neighbours run. Thread-safe.
/// </summary>
/// <remarks>
/// A request that cannot be carried out fails with an <see cref="InvalidOperationException"/> that says why. If a node does not respond,
/// requests rely on what the other nodes know. Where that may be incomplete, this node logs a warning that names the silent node.
/// </remarks>
public interface ISubscriptionAdmin
{
    /// <summary>
    /// Lists the subscriptions and groups that the responding nodes know, including those without a subscriber. One that runs on a silent
    /// node may be missing, or may seem to have no subscriber.
    /// </summary>
    Task<IReadOnlyList<SubscriptionStatus>> ListAsync();

    /// <summary>Lists the messages of a subscription that are parked, or that have failed and will be redelivered.</summary>
    Task<IReadOnlyList<FailedDelivery>> FailedAsync(SubscriptionId subscription);

    /// <summary>Redelivers a parked or failed message immediately. A parked message starts with a new attempt count.</summary>
    Task RetryAsync(SubscriptionId subscription, string messageId);

    /// <summary>Redelivers all parked messages with a new attempt count, and returns how many there were.</summary>
    /// <remarks>If the subscription is at its limit of messages that wait for their retries, it redelivers and counts those too.</remarks>
    Task<int> RetryParkedAsync(SubscriptionId subscription);

    /// <summary>Drops a message that is parked or unconfirmed, as if a handler had confirmed it.</summary>
    Task SkipAsync(SubscriptionId subscription, string messageId);

    /// <summary>Drops all parked messages, and returns how many there were.</summary>
    Task<int> SkipParkedAsync(SubscriptionId subscription);

    /// <summary>
    /// Moves a subscription to a point in time, whether it is running or not. Later messages are redelivered, marked as possible
    /// duplicates, and earlier messages are skipped. The request is rejected if it could drop a parked message. Without
    /// <paramref name="force"/>, it is also rejected if the subscription may run on a silent node, or keeps messages for a handler.
    /// </summary>
    Task RewindAsync(SubscriptionId subscription, DateTimeOffset time, bool force = false);

    /// <summary>
    /// Deletes the cursor of a subscription that has no subscriber. A later subscription with the same name starts afresh. On a durable
    /// topic it gets all messages that the topic still has, unless you <see cref="PurgeAsync">purge</see> them. The request is rejected
    /// if the subscription may run on a silent node and <paramref name="force"/> is false.
    /// </summary>
    Task DeleteAsync(SubscriptionId subscription, bool force = false);

    /// <summary>
    /// Deletes all messages of a durable topic for good, on all nodes and for all subscriptions, whether they are waiting, parked or
    /// confirmed. Returns how many there were. Messages that only a silent node knows are neither deleted nor counted.
    /// </summary>
    /// <param name="topic">The topic or the pattern, as it is declared.</param>
    Task<long> PurgeAsync(string topic) => throw new NotSupportedException($"{GetType()} does not implement {nameof(PurgeAsync)}.");
}
