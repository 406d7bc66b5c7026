using HyperToken.Messaging.Log;

namespace HyperToken.TopicHosts;

/// <summary>
/// Tracks the message types of the local group members. Unlike handlers, loops cannot share a member, so one that starts earlier would
/// confirm the messages of another type unhandled. Thread-safe.
/// </summary>
internal sealed class GroupMessageTypes
{
    private readonly Lock _lock = new();
    private readonly HashSet<SubscriberHost> _members = [];

    /// <summary>The groups in which this node has a handler or a loop.</summary>
    public SubscriptionKey[] ListGroups()
    {
        lock (_lock)
            return [.. _members.Select(member => member.Key).Distinct()];
    }

    /// <exception cref="InvalidOperationException">A member of the group reads another type, and one of the two is a loop.</exception>
    public void Check(SubscriptionKey group, Type type, bool isHandler)
    {
        lock (_lock)
        {
            var rivals = _members.Where(each => each.Key == group && !(isHandler && each.Setup.IsShareable));
            if (rivals.FirstOrDefault(each => !each.Setup.Types.IsOnly(type)) is { } other)
            {
                throw new InvalidOperationException(
                    $"A member of {group} reads {other.Setup.Types} already, and one that reads {type} would take its messages. " +
                    "Give each type a group of its own, or read a common base type.");
            }
        }
    }

    public SubscriberHost Add(SubscriberHost member)
    {
        lock (_lock)
            _members.Add(member);

        return member;
    }

    public void Remove(SubscriberHost member)
    {
        lock (_lock)
            _members.Remove(member);
    }
}
