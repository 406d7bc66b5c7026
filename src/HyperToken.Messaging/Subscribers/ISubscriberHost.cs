using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Subscribers;

/// <summary>Gives a <see cref="Subscriber"/> a lock, a timer, a deserializer and the application's handlers.</summary>
internal interface ISubscriberHost
{
    /// <summary>Takes the subscriber's lock, and returns the time.</summary>
    Instant Enter();

    /// <summary>Releases the lock, and acts on <see cref="Subscriber.NextDeadline"/> and <see cref="Subscriber.HasWork"/>.</summary>
    void Exit();

    /// <summary>Deserializes an object. Returns null if it cannot be read.</summary>
    ReadObject? Read(TopicMessage message);

    /// <summary>Whether the subscriber has a handler for an object's type.</summary>
    bool Handles(object content);

    /// <summary>Makes up a stamp for an object whose payload has none.</summary>
    ObjectStamp NewStamp();

    /// <summary>Begins the span in which a group's member receives an object, if that is traced.</summary>
    IDisposable? TraceArrival(TopicMessage message);

    /// <inheritdoc cref="IWorkerOutput.Cancel"/>
    void Cancel(Attempt attempt);

    /// <inheritdoc cref="IWorkerOutput.OnSlotFreed"/>
    void OnSlotFreed();

    /// <summary>Lets the host watch the outcomes. It is called under the lock.</summary>
    void OnSettled(Job job, Outcome outcome);

    /// <summary>The subscription can no longer miss a message.</summary>
    void OnBegun();

    /// <summary>The subscription cannot begin. <see cref="OnClosed"/> follows.</summary>
    void OnRefused(string reason);

    /// <summary>No more messages follow.</summary>
    void OnClosed();
}
