using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Topics;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Hands published objects to the subscribers of a node. These are calls and not signals, because they run once per object.
/// </summary>
internal interface ITopicOutput
{
    /// <summary>Hands over an object from another node.</summary>
    void Deliver(TopicMessage message, ReadOnlySpan<HostHandle> receivers);

    /// <summary>Hands over an object of this node, which needs no deserialization.</summary>
    void DeliverOwn(HostHandle message, ReadOnlySpan<HostHandle> receivers);

    /// <summary>Hands an object to the worker of a group's member. The response is a <see cref="SettleTask"/>.</summary>
    void Deliver(TopicMessage message, OpenTask task);

    /// <inheritdoc cref="Worker.Withdraw"/>
    void Withdraw(OpenTask task);

    /// <summary>Tells a member that its <see cref="SingleRun"/> is recorded.</summary>
    void BeginSingleRun(OpenTask task);

    /// <summary>
    /// Returns the key by which a member orders an object, or <see cref="QueuedJob.UnknownKey"/> if the member cannot read the object.
    /// </summary>
    object? KeyOf(TopicMessage message, HostHandle member);

    /// <summary>
    /// Reports a gap to a member. The response is a <see cref="GapDelivered"/>, once the application has received the gap.
    /// </summary>
    void ReportGap(SubscriptionKey group, LogGap gap, HostHandle member);

    /// <summary>A member is leaving its group, and should take no new messages.</summary>
    void StopMember(HostHandle member);

    /// <summary>A member has left its group, and receives no more messages.</summary>
    void CloseMember(HostHandle member);
}
