namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>The result of checking a message against a <see cref="MessageMemory"/>.</summary>
internal enum MemoryVerdict
{
    /// <summary>The message is new. It is kept now and must be delivered.</summary>
    New = 0,

    /// <summary>The message was received before.</summary>
    Known,

    /// <summary>The message is so old that duplicates can no longer be detected. It must not be delivered.</summary>
    TooOld,

    /// <summary>The stream table is full. Messages of a new stream are rejected, because duplicates could not be detected.</summary>
    NoRoom,
}
