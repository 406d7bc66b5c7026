using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Log;

/// <summary>Holds the named subscriptions of one node, and carries out the requests of their subscribers.</summary>
internal sealed class SubscriptionTable(
    LogContext context, StreamCatalog catalog, CursorKeepers keepers, LogReaders readers, DurableTopics durable)
{
    public const int MaxSubscriptions = 256;

    private readonly Dictionary<SubscriptionKey, NamedSubscription> _subscriptions = [];
    private readonly List<(HostHandle Caller, NamedSubscription[] Subscriptions)> _stopping = [];

    public IReadOnlyCollection<NamedSubscription> All => _subscriptions.Values;

    public void Handle(NodeSignal signal)
    {
        switch (signal)
        {
            case DeliverySettled settled:
                _subscriptions.GetValueOrDefault(settled.Key)?.Settle(settled.DeliveryNumber, settled.Outcome);
                break;
            case GapDelivered delivered:
                _subscriptions.GetValueOrDefault(delivered.Key)?.Subscriber.Gaps.OnDelivered(delivered.Gap);
                break;
            case StartSubscription start:
                Start(start);
                break;
            case StopSubscriptions stop:
                Stop(stop);
                break;
            case SubscriberStopped stopped:
                foreach (var subscription in All.Where(each => each.Subscriber.IsAttachedTo(stopped.Subscriber)))
                    subscription.Subscriber.Detach();

                break;
        }
    }

    public void Advance()
    {
        foreach (var (key, subscription) in _subscriptions)
        {
            subscription.Advance();
            if (!subscription.HasEnded || !_subscriptions.Remove(key))
                continue;
            subscription.Close();
            durable.OnSubscriptionsChanged(_subscriptions.Keys.Select(each => each.Topic));
        }

        // A stop request is also complete for a subscription that a new subscriber has resumed meanwhile.
        foreach (var stopped in _stopping.FindAll(static each => each.Subscriptions.All(one => one.HasEnded || !one.IsStopping)))
        {
            context.Answer(stopped.Caller);
            _stopping.Remove(stopped);
        }
    }

    private void Start(StartSubscription request)
    {
        var key = request.Key;
        if (!_subscriptions.ContainsKey(key) && _subscriptions.Count == MaxSubscriptions)
        {
            var refusal = $"A peer can have at most {MaxSubscriptions} named subscriptions.";
            context.Signal(new SubscriptionEnded(refusal).For(key, request.Subscriber));
            return;
        }

        var at = request.At + context.ClockOffset;
        var start = new ReaderStart(Instant.Max(Instant.Zero, Instant.Min(at, at + -request.Lookback)), at)
        {
            IsDefault = request.Lookback == TimeSpan.Zero,
        };
        if (!_subscriptions.ContainsKey(key))
            _subscriptions.Add(key, new NamedSubscription(context, key, start, catalog, keepers, readers));

        _subscriptions[key].Attach(request);
        durable.OnSubscriptionsChanged(_subscriptions.Keys.Select(each => each.Topic));
    }

    private void Stop(StopSubscriptions request)
    {
        NamedSubscription[] named = [.. All.Where(each => request.Key is { } key ? each.Key == key : !each.Key.IsGroup)];
        var chosen = Array.FindAll(
            named, each => request.Subscriber == HostHandle.None || each.Subscriber.IsAttachedTo(request.Subscriber));
        Array.ForEach(chosen, subscription => subscription.Stop());
        _stopping.Add((request.Caller, chosen));
    }
}
