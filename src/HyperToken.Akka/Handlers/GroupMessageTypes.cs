using HyperToken.Overlay.Log;

namespace HyperToken.Handlers;

/// <summary>
/// Tracks the message type of each local group member. Members of one group with different types would confirm each other's messages
/// unhandled. Thread-safe.
/// </summary>
internal sealed class GroupMessageTypes
{
    private readonly Lock _lock = new();
    private readonly Dictionary<GroupMember, Type> _types = [];

    /// <exception cref="InvalidOperationException">Another member of its group reads another type.</exception>
    public GroupMember Add(GroupMember member, Type type)
    {
        lock (_lock)
        {
            if (OtherTypeIn(member.Key, type) is { } other)
            {
                throw new InvalidOperationException(
                    $"A member of {member.Key} reads {other} already, and one that reads {type} would take its messages. " +
                    "Give each type a group of its own, or read a common base type.");
            }

            _types.Add(member, type);
            return member;
        }
    }

    public void Remove(GroupMember member)
    {
        lock (_lock)
            _types.Remove(member);
    }

    private Type? OtherTypeIn(SubscriptionKey group, Type type) =>
        _types.FirstOrDefault(each => each.Key.Key == group && each.Value != type).Value;
}
