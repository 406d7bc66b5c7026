namespace HyperToken.Overlay.Broadcast;

/// <summary>The result of receiving a broadcast frame.</summary>
internal enum ReceiveOutcome
{
    /// <summary>The message was new. It was delivered and forwarded.</summary>
    Delivered = 0,

    /// <summary>The message was received before, or published by this peer.</summary>
    Duplicate,

    /// <summary>The sender is at fault: the envelope is unreadable, forged or too long, or does not match the id in the header.</summary>
    Malformed,

    /// <summary>
    /// The message was new and came by repair. It was delivered and forwarded to this peer's leaves. Other peers get at most an offer.
    /// </summary>
    Repaired,

    /// <summary>
    /// The message was not delivered, but the sender is not at fault. For example, it is too old for duplicate detection, lacks a
    /// required signature, or has yet to pass the application's validator.
    /// </summary>
    Refused,
}
