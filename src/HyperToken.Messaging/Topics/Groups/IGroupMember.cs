using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Topics;

/// <summary>A member of a group on this node. It reports the outcome of each job to <see cref="GroupMembers.Settle"/>.</summary>
internal interface IGroupMember
{
    SubscriptionKey Key { get; }

    /// <summary>Whether it supplies the keys by which its group is ordered.</summary>
    bool HasOrderingKeys { get; }

    /// <summary>Returns a message's ordering key, or <see cref="KeyQueue.UnknownKey"/> if it is unreadable. Any thread may ask.</summary>
    object? KeyOf(EnvelopeBody broadcast);

    void Deliver(Job job);

    /// <inheritdoc cref="Worker.Withdraw"/>
    void Withdraw(long number);

    /// <inheritdoc cref="IConsumer.OnSingleRunRecorded"/>
    void OnSingleRunRecorded(long number);

    /// <inheritdoc cref="IConsumer.OnGap"/>
    void OnGap(LogGap gap);

    /// <summary>The member is leaving its group, and should begin no new messages.</summary>
    void Stop();

    /// <summary>The member has left its group, and receives no more messages.</summary>
    void Close();
}
