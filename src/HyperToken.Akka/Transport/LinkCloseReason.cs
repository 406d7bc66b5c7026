namespace HyperToken.Transport;

/// <summary>Why a side closed a link. The values are on the wire, in the close frame of a stream.</summary>
internal enum LinkCloseReason : byte
{
    /// <summary>
    /// The link was idle, or was the least useful link when the peer had too many. Also the reason for any other graceful close that has
    /// none of its own, such as the reply to a close frame.
    /// </summary>
    Normal = 0,

    /// <summary>Both sides dialled at once; the other link stays.</summary>
    DuplicateLink = 1,

    /// <summary>The other side sent an invalid frame.</summary>
    Faulty = 2,

    /// <summary>This side has stopped or restarted. A stream that ends without a close frame has this reason.</summary>
    Gone = 3,

    /// <summary>The control queue overflowed: the other side reads too slowly, or not at all.</summary>
    Overflow = 4,

    /// <summary>This side leaves the network gracefully.</summary>
    Leaving = 5,

    /// <summary>Another peer with the same key is connected already. Peers before version 0.2 read it as <see cref="Normal"/>.</summary>
    Twin = 6,
}
