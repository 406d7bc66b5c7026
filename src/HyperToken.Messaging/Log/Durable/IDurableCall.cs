using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Log;

/// <summary>A call that publishes an object to a durable topic.</summary>
internal interface IDurableCall
{
    /// <summary>The declaration that covers the topic. If it is another node's, only its name counts.</summary>
    DurableDeclaration Declaration { get; }

    /// <summary>The host has checked the length of its payload.</summary>
    OwnObject Object { get; }

    /// <summary>How many of the copies must be in files, and how long the caller waits for that. Null if any copies will do.</summary>
    (int Copies, TimeSpan Limit)? InFiles { get; }

    /// <summary>Whether the caller has withdrawn its object. That counts until the object gets its sequence number.</summary>
    bool IsCancelled { get; }

    /// <summary>Whether the caller has its result. After <see cref="DurableOutcome.NotDurableYet"/>, that takes a broadcast.</summary>
    bool HasResult { get; }

    /// <summary>How many other nodes are known to have the object. The log sets it before <see cref="DurableOutcome.Accepted"/>.</summary>
    int OtherCopies { get; set; }

    void End(DurableOutcome outcome, string reason);
}

/// <summary>The values are on the wire.</summary>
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
