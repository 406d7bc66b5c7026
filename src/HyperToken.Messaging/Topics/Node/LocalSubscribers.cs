using System.Runtime.InteropServices;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// The subscribers of this node. It finds the receivers of an object, and reports the subscriber count of each <see cref="Registration"/>
/// to the router.
/// </summary>
internal sealed class LocalSubscribers(TopicRouter router)
{
    private readonly Dictionary<Registration, SubscriberSet> _byRegistration = [];
    private readonly Dictionary<HostHandle, HashSet<Registration>> _bySubscriber = [];
    private readonly PatternIndex<Registration> _patterns = new();
    private readonly List<HostHandle> _found = [];
    private readonly HashSet<HostHandle> _foundByPattern = [];

    /// <summary>The search whose result <see cref="_found"/> still holds. Objects of one topic usually come in a row.</summary>
    private (string Topic, bool? IsUnordered)? _lastSearch;

    private ulong _lastMemberNumber;
    private int _unorderedCount;

    /// <summary>Whether any subscriber wants objects without waiting for earlier ones.</summary>
    public bool HasUnorderedSubscribers => _unorderedCount > 0;

    /// <summary>This node's members of all groups.</summary>
    public IEnumerable<(Registration Member, HostHandle Subscriber)> Members =>
        _byRegistration.Where(each => each.Key.Kind == RegistrationKind.Member).Select(each =>
            (each.Key, each.Value.Subscribers.GetAt(0).Key));

    /// <summary>Returns one of this node's members of a group, or none.</summary>
    public HostHandle MemberOf(SubscriptionKey group) =>
        Members.FirstOrDefault(each => (each.Member.Name, each.Member.Label) == (group.Topic, group.Name)).Subscriber;

    /// <summary>Adds a subscriber, or changes whether it is unordered. Returns its registration.</summary>
    public Registration Add(Registration wanted, HostHandle subscriber, bool isUnordered)
    {
        var registration =
            Find(wanted, subscriber)
            ?? (wanted.Kind == RegistrationKind.Member ? wanted with { MemberNumber = ++_lastMemberNumber } : wanted);
        if (!_byRegistration.TryGetValue(registration, out var subscriberSet))
        {
            _byRegistration.Add(registration, subscriberSet = new SubscriberSet());
            if (registration.Kind == RegistrationKind.Pattern)
                _patterns.Add(registration.Name, registration);
        }

        _unorderedCount += (isUnordered ? 1 : 0) - (subscriberSet.Subscribers.GetValueOrDefault(subscriber) ? 1 : 0);
        subscriberSet.Subscribers[subscriber] = isUnordered;
        (_bySubscriber.GetValueOrDefault(subscriber) ?? (_bySubscriber[subscriber] = [])).Add(registration);
        Register(registration, subscriberSet);
        return registration;
    }

    /// <summary>Removes a subscriber. Returns its registration, or null if it had none.</summary>
    public Registration? Remove(Registration wanted, HostHandle subscriber)
    {
        if (Find(wanted, subscriber) is not { } registration)
            return null;

        var subscriberSet = _byRegistration[registration];
        subscriberSet.Subscribers.Remove(subscriber, out var wasUnordered);
        _unorderedCount -= wasUnordered ? 1 : 0;
        if (_bySubscriber[subscriber].Remove(registration) && _bySubscriber[subscriber].Count == 0)
            _bySubscriber.Remove(subscriber);
        if (subscriberSet.Subscribers.Count == 0 && _byRegistration.Remove(registration) && registration.Kind == RegistrationKind.Pattern)
            _patterns.Remove(registration.Name, registration);

        Register(registration, subscriberSet);
        return registration;
    }

    /// <summary>Removes a subscriber that has stopped. Other members get its unconfirmed messages.</summary>
    public void RemoveStopped(HostHandle subscriber)
    {
        foreach (var registration in _bySubscriber.GetValueOrDefault(subscriber)?.ToArray() ?? [])
        {
            Remove(registration, subscriber);
            if (registration.Kind == RegistrationKind.Member)
                router.Members.OnMemberStopped(registration);
        }
    }

    /// <summary>
    /// Returns the subscribers of a topic, each once however many of its patterns match. The next search overwrites the result.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="isUnordered">
    /// True selects the subscribers that want objects immediately, false those that want them in order, and null both.
    /// </param>
    public ReadOnlySpan<HostHandle> Of(string topic, bool? isUnordered)
    {
        if (_lastSearch == (topic, isUnordered))
            return CollectionsMarshal.AsSpan(_found);

        _lastSearch = (topic, isUnordered);
        _found.Clear();
        _foundByPattern.Clear();
        var direct = _byRegistration.GetValueOrDefault(new Registration(RegistrationKind.Topic, topic))?.Subscribers;
        for (var i = 0; i < direct?.Count; i++)
        {
            if (direct.GetAt(i) is var (subscriber, wantsUnordered) && (isUnordered is null || wantsUnordered == isUnordered))
                _found.Add(subscriber);
        }

        foreach (var pattern in _patterns.Matching(topic))
        {
            // If a subscriber also subscribes to the topic itself, that subscription decides whether it gets objects in order.
            foreach (var (subscriber, wantsUnordered) in _byRegistration[pattern].Subscribers)
            {
                if ((isUnordered is null || wantsUnordered == isUnordered)
                    && direct?.ContainsKey(subscriber) != true
                    && _foundByPattern.Add(subscriber))
                    _found.Add(subscriber);
            }
        }

        return CollectionsMarshal.AsSpan(_found);
    }

    /// <summary>
    /// Returns all subscribers under a registration, or one of them by round robin. The next search overwrites the result.
    /// </summary>
    public ReadOnlySpan<HostHandle> OfRegistration(Registration registration, bool isForAll)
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

    /// <summary>
    /// Reports a registration's subscriber count to the router. A named subscription counts once, even while its old and new subscribers
    /// overlap.
    /// </summary>
    private void Register(Registration registration, SubscriberSet subscriberSet)
    {
        _lastSearch = null;
        router.Register(
            registration, Math.Min(subscriberSet.Subscribers.Count, registration.Kind == RegistrationKind.Named ? 1 : int.MaxValue));
    }

    /// <summary>
    /// Returns a subscriber's matching registration, or null. Callers do not know a group member's number, so the search ignores it.
    /// </summary>
    private Registration? Find(Registration wanted, HostHandle subscriber) => _bySubscriber.GetValueOrDefault(subscriber) switch
    {
        { } own when own.Contains(wanted) => wanted,
        { } own when wanted.Kind == RegistrationKind.Member =>
            own.Where(each => each with { MemberNumber = 0 } == wanted).Cast<Registration?>().FirstOrDefault(),
        _ => null,
    };

    private sealed class SubscriberSet
    {
        private int _turn;

        /// <summary>The subscribers under one registration, and whether each is unordered.</summary>
        public OrderedDictionary<HostHandle, bool> Subscribers { get; } = [];

        public HostHandle Next() => Subscribers.GetAt(_turn = (_turn + 1) % Subscribers.Count).Key;
    }
}
