using HyperToken.Messaging.Handlers;

namespace HyperToken.Messaging.Log;

/// <summary>Holds the named subscriptions of one node, and carries out the requests of their subscribers.</summary>
internal sealed class SubscriptionTable(
    LogContext context, StreamCatalog catalog, LocalLog local, CursorKeepers keepers, LogReaders readers, DurableTopics durable)
{
    public const int MaxSubscriptions = 256;

    private readonly Dictionary<SubscriptionKey, NamedSubscription> _subscriptions = [];
    private readonly List<(Action? OnStopped, NamedSubscription[] Subscriptions)> _stopping = [];

    public IReadOnlyCollection<NamedSubscription> All => _subscriptions.Values;

    public void Start(ConsumerRequest request)
    {
        var key = request.Key;
        if (!_subscriptions.ContainsKey(key) && _subscriptions.Count == MaxSubscriptions)
        {
            var refusal = $"A peer can have at most {MaxSubscriptions} named subscriptions.";
            request.Consumer.OnEnded(refusal);
            return;
        }

        var at = request.At + context.ClockOffset;
        var start = new ReaderStart(Instant.Max(Instant.Zero, Instant.Min(at, at - request.Lookback)), at)
        {
            IsDefault = request.Lookback == TimeSpan.Zero,
        };
        if (!_subscriptions.ContainsKey(key))
            _subscriptions.Add(key, new NamedSubscription(context, key, start, catalog, local, keepers, readers));

        _subscriptions[key].Attach(request);
        durable.OnSubscriptionsChanged(_subscriptions.Keys.Select(each => each.Topic));
    }

    public void Settle(SubscriptionKey key, long number, Outcome outcome) => _subscriptions.GetValueOrDefault(key)?.Settle(number, outcome);

    public void OnGapDelivered(SubscriptionKey key, LogGap gap) => _subscriptions.GetValueOrDefault(key)?.Subscriber.Gaps.OnDelivered(gap);

    /// <summary>Lets a subscription continue without its consumer, unless it has another one by now.</summary>
    public void Detach(IConsumer consumer)
    {
        foreach (var subscription in All.Where(each => each.Subscriber.Consumer == consumer))
            subscription.Subscriber.Detach();
    }

    /// <summary>Stops a subscription gracefully.</summary>
    public void Stop(SubscriptionKey key, Action? onStopped) => Stop(each => each.Key == key, onStopped);

    /// <summary>Stops a consumer's subscription gracefully, unless it has another consumer by now.</summary>
    public void Stop(IConsumer consumer, Action onStopped) => Stop(each => each.Subscriber.Consumer == consumer, onStopped);

    /// <summary>Stops all subscriptions but those of groups, which their dispatchers stop.</summary>
    public void StopAll(Action onStopped) => Stop(each => !each.Key.IsGroup, onStopped);

    /// <summary>Ends a subscription at once, without a save of its cursor.</summary>
    public void Remove(SubscriptionKey key)
    {
        if (!_subscriptions.Remove(key, out var subscription))
            return;

        subscription.Close();
        durable.OnSubscriptionsChanged(_subscriptions.Keys.Select(each => each.Topic));
    }

    public void Advance()
    {
        foreach (var (key, subscription) in _subscriptions)
        {
            subscription.Advance();
            if (subscription.HasEnded)
                Remove(key);
        }

        // A stop request is also complete for a subscription that a new subscriber has resumed meanwhile.
        foreach (var stopped in _stopping.FindAll(static each => each.Subscriptions.All(one => one.HasEnded || !one.IsStopping)))
        {
            stopped.OnStopped?.Invoke();
            _stopping.Remove(stopped);
        }
    }

    private void Stop(Func<NamedSubscription, bool> isChosen, Action? onStopped)
    {
        NamedSubscription[] chosen = [.. All.Where(isChosen)];
        Array.ForEach(chosen, subscription => subscription.Stop());
        _stopping.Add((onStopped, chosen));
    }
}
