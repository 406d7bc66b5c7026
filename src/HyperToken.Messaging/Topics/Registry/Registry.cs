using System.Runtime.InteropServices;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Holds each <see cref="Registration"/> of all nodes. It also remembers the topics that offline logs want, because those logs fetch the
/// missed messages when they return.
/// </summary>
internal sealed class Registry(TopicContext context)
{
    /// <summary>The name of a registration for all topics.</summary>
    public const string AllTopics = "";

    private const int MaxListeners = 1_000_000;

    /// <summary>The limit on <see cref="OfflineLogTopics"/>. Beyond it, all topics are broadcast.</summary>
    private const int MaxAbsentLogs = 4096;

    private readonly Dictionary<TopicNode, Dictionary<Registration, Listener>> _byNode = [];
    private readonly Dictionary<string, List<Listener>> _byName = [];
    private readonly PatternIndex<Listener> _patterns = new();
    private readonly Dictionary<string, Instant> _offlineLogTopics = [];
    private readonly HashSet<TopicNode> _found = [];
    private int _count;

    /// <summary>Grows whenever a member or a dispatcher of any group, or a durable role, is added or removed.</summary>
    public long GroupsVersion { get; private set; }

    /// <summary>Grows whenever <see cref="IsLogged"/> may have become true for a topic.</summary>
    public long LogsVersion { get; private set; }

    /// <summary>The time of the last packet from a dispatcher that disappeared without releasing its group.</summary>
    public Instant? LostDispatcherLastSeenAt { get; private set; }

    /// <summary>The registrations of kind <see cref="RegistrationKind.Durable"/>.</summary>
    public HashSet<Listener> DurableRoles { get; } = [];

    public IEnumerable<Listener> All => _byNode.Values.SelectMany(listeners => listeners.Values);

    /// <summary>The topics that are still broadcast for an offline log, and until when.</summary>
    public IEnumerable<KeyValuePair<string, Instant>> OfflineLogTopics => _offlineLogTopics.Where(each => each.Value > context.Now);

    public IEnumerable<Listener> Of(TopicNode node) => _byNode.GetValueOrDefault(node)?.Values ?? Enumerable.Empty<Listener>();

    public Listener? Find(TopicNode node, Registration registration) => _byNode.GetValueOrDefault(node)?.GetValueOrDefault(registration);

    /// <summary>Returns the listeners of one kind with a name and a label.</summary>
    public IEnumerable<Listener> FindAll(RegistrationKind kind, string name, string label) =>
        ListenersOf(name).Where(each => each.Registration.Kind == kind && each.Registration.Label == label);

    /// <summary>Returns the subscribers and the queues (DistributedPubSub's groups) of a topic.</summary>
    public IEnumerable<Listener> SubscribersOf(string topic) =>
        ListenersOf(topic).Concat(_patterns.Matching(topic).ToArray()).Where(each => each.Registration.SubscribesTo(topic));

    /// <summary>Returns the other nodes that get a topic through their sessions, and whether any listener needs its broadcast.</summary>
    public (TopicNode[] Nodes, bool NeedsBroadcast) ReceiversOf(string topic)
    {
        var needsBroadcast = _byName.ContainsKey(AllTopics)
            || (_offlineLogTopics.Count > 0 && (HasOfflineLog(topic) || HasOfflineLog(AllTopics)));
        _found.Clear();
        Search(CollectionsMarshal.AsSpan(_byName.GetValueOrDefault(topic)));
        Search(_patterns.Matching(topic));
        return ([.. _found], needsBroadcast);

        void Search(ReadOnlySpan<Listener> listeners)
        {
            for (var i = 0; i < listeners.Length; i++)
            {
                var node = listeners[i].Node;
                var registration = listeners[i].Registration;
                if (registration.NeedsBroadcast)
                    needsBroadcast = true;
                else if (node != context.Self && registration.Covers(topic))
                    _found.Add(node);
            }
        }
    }

    /// <summary>Whether a log wants a topic, or did before it went offline.</summary>
    public bool IsLogged(string topic) =>
        HasOfflineLog(topic) || HasOfflineLog(AllTopics) || ListenersOf(topic).Exists(IsOfLog) || ListenersOf(AllTopics).Exists(IsOfLog);

    /// <summary>Sets a registration's number of actors; 0 ends it. Returns true if the registration is new.</summary>
    public bool Set(TopicNode node, Registration registration, int count)
    {
        var known = Find(node, registration);
        known?.ActorCount = count;
        if (known is not null && count == 0)
            Remove(known);

        return known is null && count > 0 && TryAdd(new Listener(node, registration, context.Now) { ActorCount = count });
    }

    public void Remove(TopicNode node)
    {
        if (Of(node).Any(listener => listener.Registration.Kind == RegistrationKind.Dispatcher))
            LostDispatcherLastSeenAt = Instant.Max(LostDispatcherLastSeenAt ?? Instant.Zero, node.Session!.LastReceivedAt);

        foreach (var listener in Of(node).ToArray())
            Remove(listener);

        _byNode.Remove(node);
    }

    public void AddOfflineLogTopic(string topic, TimeSpan stillFor)
    {
        if (_offlineLogTopics.Count >= MaxAbsentLogs)
        {
            foreach (var expired in _offlineLogTopics.Keys.Where(each => !HasOfflineLog(each)).ToArray())
                _offlineLogTopics.Remove(expired);
        }

        // If the table is full, all topics are broadcast, so that the log still misses nothing.
        topic = _offlineLogTopics.Count < MaxAbsentLogs || _offlineLogTopics.ContainsKey(topic) ? topic : AllTopics;
        if (!HasOfflineLog(topic))
            LogsVersion++;

        _offlineLogTopics[topic] = Instant.Max(_offlineLogTopics.GetValueOrDefault(topic), context.Now + stillFor);
    }

    private static bool IsOfLog(Listener listener) => listener.Registration.NeedsBroadcast;

    private bool HasOfflineLog(string topic) => _offlineLogTopics.GetValueOrDefault(topic) > context.Now;

    private List<Listener> ListenersOf(string name) => _byName.GetValueOrDefault(name) ?? [];

    private bool TryAdd(Listener listener)
    {
        var node = listener.Node;
        var registration = listener.Registration;
        if (_count >= MaxListeners && node != context.Self)
        {
            context.ReportDropped(
                1,
                nameof(MaxListeners),
                $"The network has more than {MaxListeners} subscriptions. Further ones get no selective topics from this node.");
            return false;
        }

        _count++;
        if (registration.Kind == RegistrationKind.Durable)
            DurableRoles.Add(listener);
        (_byNode.GetValueOrDefault(node) ?? (_byNode[node] = [])).Add(registration, listener);
        if (registration.Kind == RegistrationKind.Pattern)
            _patterns.Add(registration.Name, listener);
        else
            (_byName[registration.Name] = ListenersOf(registration.Name)).Add(listener);

        CountChange(registration);
        if (IsOfLog(listener))
            LogsVersion++;

        node.Session?.KeepsProbing |= registration.Kind == RegistrationKind.Member;
        return true;
    }

    private void Remove(Listener listener)
    {
        var registration = listener.Registration;
        _count--;
        DurableRoles.Remove(listener);
        _byNode[listener.Node].Remove(registration);
        if (registration.Kind == RegistrationKind.Pattern)
            _patterns.Remove(registration.Name, listener);
        else if (_byName[registration.Name].Remove(listener) && _byName[registration.Name].Count == 0)
            _byName.Remove(registration.Name);

        CountChange(registration);
        if (registration.NeedsBroadcast)
            AddOfflineLogTopic(registration.Name, context.LogSettings.KeepFor);
    }

    private void CountChange(Registration registration)
    {
        if (registration.Kind is RegistrationKind.Member or RegistrationKind.Dispatcher or RegistrationKind.Durable)
            GroupsVersion++;
    }
}

/// <summary>A registration of one node.</summary>
internal sealed class Listener(TopicNode node, Registration registration, Instant since)
{
    public TopicNode Node => node;

    public Registration Registration => registration;

    /// <summary>The time at which this node learned of the registration.</summary>
    public Instant Since => since;

    public int ActorCount { get; set; }

    /// <summary>The round in which this listener was last chosen, for round robin.</summary>
    public long LastChosenRound { get; set; }
}
