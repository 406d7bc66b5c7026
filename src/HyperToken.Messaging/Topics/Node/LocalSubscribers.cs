using System.Runtime.InteropServices;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// The plain subscribers of this node. It finds the receivers of an object, and reports the count of each <see cref="Registration"/>
/// to the router.
/// </summary>
internal sealed class LocalSubscribers(TopicRouter router)
{
    private static readonly Dictionary<IReceiver, bool> Nobody = [];

    private readonly Dictionary<Registration, SubscriberSet> _byRegistration = [];
    private readonly Dictionary<IReceiver, HashSet<Registration>> _bySubscriber = [];
    private readonly PatternIndex<Registration> _patterns = new();
    private readonly List<IReceiver> _found = [];
    private readonly HashSet<IReceiver> _foundByPattern = [];

    /// <summary>The search whose result <see cref="_found"/> still holds. Objects of one topic usually come in a row.</summary>
    private (string Topic, bool? IsUnordered)? _lastSearch;

    private int _unorderedCount;

    /// <summary>Whether any subscriber wants objects without waiting for earlier ones.</summary>
    public bool HasUnorderedSubscribers => _unorderedCount > 0;

    /// <summary>Adds a subscriber, or changes whether it is unordered.</summary>
    public void Add(Registration registration, IReceiver subscriber, bool isUnordered)
    {
        if (!_byRegistration.TryGetValue(registration, out var subscriberSet))
        {
            subscriberSet = new SubscriberSet();
            _byRegistration.Add(registration, subscriberSet);
            if (registration.Kind == RegistrationKind.Pattern)
                _patterns.Add(registration.Name, registration);
        }

        _unorderedCount += (isUnordered ? 1 : 0) - (subscriberSet.Subscribers.GetValueOrDefault(subscriber) ? 1 : 0);
        subscriberSet.Set(subscriber, isUnordered);
        (_bySubscriber.GetValueOrDefault(subscriber) ?? (_bySubscriber[subscriber] = [])).Add(registration);
        Register(registration, subscriberSet);
    }

    public void Remove(Registration registration, IReceiver subscriber)
    {
        if (_bySubscriber.GetValueOrDefault(subscriber)?.Contains(registration) != true)
            return;

        var subscriberSet = _byRegistration[registration];
        subscriberSet.Remove(subscriber, out var wasUnordered);
        if (wasUnordered)
            _unorderedCount--;

        if (_bySubscriber[subscriber].Remove(registration) && _bySubscriber[subscriber].Count == 0)
            _bySubscriber.Remove(subscriber);
        if (subscriberSet.Subscribers.Count == 0 && _byRegistration.Remove(registration) && registration.Kind == RegistrationKind.Pattern)
            _patterns.Remove(registration.Name, registration);

        Register(registration, subscriberSet);
    }

    /// <summary>Ends all subscriptions of a subscriber that has stopped.</summary>
    public void RemoveStopped(IReceiver subscriber)
    {
        foreach (var registration in _bySubscriber.GetValueOrDefault(subscriber)?.ToArray() ?? [])
            Remove(registration, subscriber);
    }

    /// <summary>
    /// Returns the subscribers of a topic, each once however many of its patterns match. The next search overwrites the result.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="isUnordered">
    /// True selects the subscribers that want objects immediately, false those that want them in order, and null both.
    /// </param>
    public ReadOnlySpan<IReceiver> Of(string topic, bool? isUnordered)
    {
        if (_lastSearch == (topic, isUnordered))
            return CollectionsMarshal.AsSpan(_found);

        _lastSearch = (topic, isUnordered);
        _found.Clear();
        _foundByPattern.Clear();
        var direct = _byRegistration.GetValueOrDefault(new Registration(RegistrationKind.Topic, topic))?.Subscribers ?? Nobody;
        foreach (var (subscriber, wantsUnordered) in direct)
        {
            if (isUnordered is null || wantsUnordered == isUnordered)
                _found.Add(subscriber);
        }

        foreach (var pattern in _patterns.Matching(topic))
        {
            // If a subscriber also subscribes to the topic itself, that subscription decides whether it gets objects in order.
            foreach (var (subscriber, wantsUnordered) in _byRegistration[pattern].Subscribers)
            {
                if ((isUnordered is null || wantsUnordered == isUnordered)
                    && !direct.ContainsKey(subscriber)
                    && _foundByPattern.Add(subscriber))
                    _found.Add(subscriber);
            }
        }

        return CollectionsMarshal.AsSpan(_found);
    }

    /// <summary>
    /// Returns all subscribers under a registration, or one of them by round robin. The next search overwrites the result.
    /// </summary>
    public ReadOnlySpan<IReceiver> OfRegistration(Registration registration, bool isForAll)
    {
        _lastSearch = null;
        _found.Clear();
        if (_byRegistration.TryGetValue(registration, out var subscriberSet))
        {
            for (var left = isForAll ? subscriberSet.Subscribers.Count : 1; left > 0; left--)
                _found.Add(subscriberSet.Next());
        }

        return CollectionsMarshal.AsSpan(_found);
    }

    private void Register(Registration registration, SubscriberSet subscriberSet)
    {
        _lastSearch = null;
        router.Register(registration, subscriberSet.Subscribers.Count);
    }

    private sealed class SubscriberSet
    {
        private IReceiver[]? _inTurn;
        private int _turn;

        /// <summary>The subscribers under one registration, and whether each is unordered.</summary>
        public Dictionary<IReceiver, bool> Subscribers { get; } = [];

        public void Set(IReceiver subscriber, bool isUnordered)
        {
            Subscribers[subscriber] = isUnordered;
            _inTurn = null;
        }

        public void Remove(IReceiver subscriber, out bool wasUnordered)
        {
            Subscribers.Remove(subscriber, out wasUnordered);
            _inTurn = null;
        }

        public IReceiver Next()
        {
            _inTurn ??= [.. Subscribers.Keys];
            _turn = (_turn + 1) % _inTurn.Length;
            return _inTurn[_turn];
        }
    }
}
