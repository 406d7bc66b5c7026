using HyperToken.Messaging.Log;

namespace HyperToken.Messaging.Topics;

/// <summary>The group members and named subscribers of this node. It registers them with the router, so that other nodes know.</summary>
internal sealed class LocalConsumers(TopicRouter router, OpenRequests requests)
{
    private readonly Dictionary<Registration, (IGroupMember Member, TimeSpan Lookback)> _members = [];
    private readonly Dictionary<IConsumer, Registration> _named = [];
    private ulong _lastMemberNumber;

    public IGroupMember MemberOf(Registration member) => _members[member].Member;

    /// <param name="member">The new member.</param>
    /// <param name="lookback">How far in the past its group begins, if it has no cursor.</param>
    /// <param name="onJoined">Called when the group has begun, and the other nodes know of the member.</param>
    public void Join(IGroupMember member, TimeSpan lookback, Action onJoined)
    {
        var registration = new Registration(RegistrationKind.Member, member.Key.Topic, member.Key.Name, ++_lastMemberNumber);
        _members.Add(registration, (member, lookback));
        router.Start();
        Register(registration);
        requests.AfterGroupBegun(member.Key, onJoined);
    }

    /// <summary>Removes a member, which has a moment to confirm its messages. Afterwards other members get them.</summary>
    public void Leave(IGroupMember member, Action? onLeft)
    {
        if (Unregister(member) is not { } registration)
        {
            onLeft?.Invoke();
            return;
        }

        member.Stop();
        requests.AfterDrain(registration, OnSettled, onLeft);

        void OnSettled()
        {
            router.Members.OnMemberStopped(registration);
            member.Close();
        }
    }

    public void LeaveAllGroups()
    {
        foreach (var (member, _) in _members.Values.ToArray())
            Leave(member, onLeft: null);
    }

    /// <summary>Removes a member that has stopped. Other members get its unconfirmed messages at once.</summary>
    public void RemoveStopped(IGroupMember member)
    {
        if (Unregister(member) is { } registration)
            router.Members.OnMemberStopped(registration);
    }

    /// <summary>Takes this node's members out of a group until <see cref="Resume"/>. Other members get their messages at once.</summary>
    public void Suspend(SubscriptionKey group)
    {
        foreach (var registration in MembersOf(group))
        {
            router.Register(registration, count: 0);
            router.Members.GiveBackAll(registration);
        }
    }

    public void Resume(SubscriptionKey group)
    {
        foreach (var registration in MembersOf(group))
            Register(registration);
    }

    /// <summary>Tells publishers that this node's log wants a topic. They then broadcast it even if it is selective.</summary>
    public void AddNamed(SubscriptionKey key, IConsumer subscriber, Action onKnown)
    {
        _named[subscriber] = new Registration(RegistrationKind.Named, key.Topic, key.Name);
        router.Register(_named[subscriber], count: 1);
        requests.AfterSync(onKnown);
    }

    public void RemoveNamed(IConsumer subscriber)
    {
        // The old and the new subscriber of a name overlap.
        if (_named.Remove(subscriber, out var registration) && !_named.ContainsValue(registration))
            router.Register(registration, count: 0);
    }

    private IEnumerable<Registration> MembersOf(SubscriptionKey group) => _members.Keys.Where(each => MemberOf(each).Key == group);

    private void Register(Registration member)
    {
        router.Register(member, count: 1);
        router.Groups.Find(member.Name, member.Label)!.OnOwnMember(member, _members[member].Lookback);
    }

    private Registration? Unregister(IGroupMember member)
    {
        if (_members.FirstOrDefault(each => each.Value.Member == member) is not (var registration, (not null, _)))
            return null;

        _members.Remove(registration);
        router.Register(registration, count: 0);
        return registration;
    }
}
