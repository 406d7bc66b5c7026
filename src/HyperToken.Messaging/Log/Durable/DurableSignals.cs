using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Topics;

namespace HyperToken.Messaging.Log;

/// <summary>Publishes an object to a durable topic. The response is one <see cref="DurablePublishEnded"/>.</summary>
/// <param name="Declaration">This node's declaration that covers the topic.</param>
/// <param name="Topic">The topic in the payload.</param>
/// <param name="Payload">An encoded <see cref="TopicMessage"/>, whose length the host has checked.</param>
/// <param name="Caller">The host's object for the call.</param>
internal sealed record PublishDurably(DurableDeclaration Declaration, string Topic, ReadOnlyMemory<byte> Payload, HostHandle Caller)
    : NodeSignal
{
    /// <summary>The object for this node's plain subscribers.</summary>
    public HostHandle Object { get; init; }

    /// <summary>How many of the copies must be in files, and how long the caller waits for that. Null if any copies will do.</summary>
    public (int Copies, TimeSpan Limit)? InFiles { get; init; }
}

internal sealed record DurablePublishEnded(PublishDurably Request, DurableOutcome Outcome, string Reason) : NodeSignal;

internal enum DurableOutcome
{
    Accepted,

    /// <summary>A member lacks the declaration, so the host has to publish the object as it does for any other topic.</summary>
    NotDurableYet,

    /// <summary>The object was not published, because the topic is full or too few members respond.</summary>
    Refused,

    /// <summary>The object was not published, because this node's file cannot be written.</summary>
    FileFailed,

    /// <summary>The object was not published, because its caller has withdrawn it.</summary>
    Cancelled,

    /// <summary>The object has too few copies, and may still be delivered.</summary>
    TimedOut,

    /// <summary>The log has closed. The reason says whether the object may still be delivered.</summary>
    Stopped,
}

/// <summary>Objects of this node are safe, so plain subscribers get them now.</summary>
internal sealed record DurableObjectsAccepted(IReadOnlyList<PublishDurably> Objects) : NodeSignal;

/// <summary>A topic has become durable, or this node has become or ceased to be one of its regular replicas.</summary>
internal sealed record DurableRoleChanged(DurableDeclaration Declaration, bool IsReplica) : NodeSignal;
