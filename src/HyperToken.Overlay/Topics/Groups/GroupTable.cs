using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>Holds a <see cref="GroupDispatcher"/> for each group that has a member on this node.</summary>
internal sealed class GroupTable(TopicContext context, SessionTable sessions, Registry registry, RegistryExchange exchange)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<(string Topic, string Name), GroupDispatcher> _groups = [];
    private readonly GroupTasks _tasks = new(context, sessions, registry);
    private (long Version, Instant At) _looked;

    public int Count => _groups.Count;

    public GroupDispatcher? Find(string topic, string name) => _groups.GetValueOrDefault((topic, name));

    public void Join(string topic, string name)
    {
        if (!_groups.ContainsKey((topic, name)))
            _groups.Add((topic, name), new GroupDispatcher(context, registry, exchange, _tasks, topic, name));
    }

    public void OnResult(TopicNode from, GroupTaskResult result) => _tasks.OnResult(from, result);

    public void Advance()
    {
        var isDue = registry.GroupsVersion != _looked.Version || context.Now >= _looked.At + Tick;
        if (isDue)
        {
            _looked = (registry.GroupsVersion, context.Now);
            _tasks.TakeBackLate();
        }

        foreach (var (key, group) in _groups)
        {
            if ((isDue || group.IsChanging) && !group.Advance())
                _groups.Remove(key);
        }

        _tasks.HandOut();
    }
}
