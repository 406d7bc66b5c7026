using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>Holds a <see cref="GroupDispatcher"/> for each group that has a member on this node.</summary>
internal sealed class GroupTable(
    TopicContext context, IRouterOutput output, SessionTable sessions, Registry registry, RegistryExchange exchange)
{
    private readonly Dictionary<(string Topic, string Name), GroupDispatcher> _groups = [];
    private readonly GroupTaskAssigner _assigner = new(context, sessions);
    private long _version;
    private long _logsVersion;

    public int Count => _groups.Count;

    public IReadOnlyCollection<GroupDispatcher> All => _groups.Values;

    public GroupDispatcher? Find(string topic, string name) => _groups.GetValueOrDefault((topic, name));

    public void Join(string topic, string name)
    {
        if (!_groups.ContainsKey((topic, name)))
            _groups.Add(
                (topic, name), new GroupDispatcher(context, output, registry, exchange, _assigner, new(topic, name) { IsGroup = true }));
    }

    public void OnResult(TopicNode from, GroupTaskResult result) => _assigner.OnResult(from, result);

    public void OnCapacityChanged(TopicNode from, MemberCapacity update)
    {
        if (registry.Find(from, Registration.Of(update.Member)) is { Registration: var (_, topic, name, _) } member
            && Find(topic, name)?.Jobs?.LoadOf(member) is { } load)
        {
            load.Capacity = update.Capacity;
            load.ReadsLog = update.ReadsLog;
        }
    }

    public void Advance()
    {
        var hasChanged = registry.GroupsVersion != _version;
        _version = registry.GroupsVersion;
        _assigner.CheckAssignments(hasChanged);
        if (registry.DurableRoles.Count > 0 && (hasChanged || _logsVersion != registry.LogsVersion))
            WarnOfOutsiders();
        foreach (var (key, group) in _groups)
        {
            if (hasChanged || group.IsChanging)
            {
                var isStillNeeded = group.Advance();
                if (!isStillNeeded)
                    _groups.Remove(key);
            }

            group.Jobs?.Dispatch();
        }

        // A step that has claimed or released a dispatcher's role may allow the next step.
        context.WakeAt(registry.GroupsVersion != _version ? context.Now : _assigner.NextDeadline);
    }

    /// <summary>Both the cluster and the peer outside it warn, because that peer would wait in vain.</summary>
    private void WarnOfOutsiders()
    {
        _logsVersion = registry.LogsVersion;
        foreach (var listener in sessions.Nodes.Append(context.Self).Where(node => node.ClusterAddress.Length == 0).SelectMany(registry.Of))
        {
            var (kind, topic, name, _) = listener.Registration;
            var readsOwnLog = kind == RegistrationKind.Named
                || (kind == RegistrationKind.Member
                    && registry.FindAll(kind, topic, name).All(each => each.Node.ClusterAddress.Length == 0));
            if (readsOwnLog && registry.DurableRoles.Any(role => DurableDeclaration.IsReadBy(role.Registration.Name, topic)))
            {
                context.Warn(nameof(WarnOfOutsiders), $"Subscription {new SubscriptionKey(topic, name)} on {listener.Node.Name} gets no "
                    + "messages of durable topics, because that peer is no member of the cluster.");
            }
        }
    }
}
