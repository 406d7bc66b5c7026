namespace HyperToken.Topics;

/// <summary>
/// Lists and steers the named subscriptions and groups of a whole cluster, from any of its nodes. Outside a cluster it reaches this peer's
/// named subscriptions, and the groups that its neighbours run. Any thread may call it.
/// </summary>
/// <remarks>A request that cannot be carried out fails with an <see cref="InvalidOperationException"/> that says why.</remarks>
public interface ISubscriptionAdmin
{
    /// <summary>Lists all subscriptions and groups, also those without a subscriber.</summary>
    Task<IReadOnlyList<SubscriptionStatus>> ListAsync();

    /// <summary>Lists the messages of a subscription that are parked, or that have failed and will come again.</summary>
    Task<IReadOnlyList<FailedDelivery>> FailedAsync(SubscriptionId subscription);

    /// <summary>Gives a parked message new attempts, or has a failed one come again at once.</summary>
    Task RetryAsync(SubscriptionId subscription, string messageId);

    /// <summary>Gives all parked messages new attempts, and returns their number.</summary>
    Task<int> RetryParkedAsync(SubscriptionId subscription);

    /// <summary>Drops a message that is parked or unconfirmed, as if a handler had confirmed it.</summary>
    Task SkipAsync(SubscriptionId subscription, string messageId);

    /// <summary>Drops all parked messages, and returns their number.</summary>
    Task<int> SkipParkedAsync(SubscriptionId subscription);

    /// <summary>
    /// Has a subscription go on from a time, whether it runs or not. It gets the messages since then again, marked, and none of the earlier
    /// ones. It refuses if that could drop a parked message.
    /// </summary>
    Task RewindAsync(SubscriptionId subscription, DateTimeOffset time);

    /// <summary>
    /// Forgets a subscription that has no subscriber, with its backlog and its parked messages. The next one begins anew.
    /// </summary>
    Task DeleteAsync(SubscriptionId subscription);
}
