using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>Makes a direct message a request, or the response to one.</summary>
/// <param name="Part">Which of these it is.</param>
/// <param name="Request">The id of the request that a response belongs to.</param>
/// <param name="TimeoutMillis">How long the sender of a request waits.</param>
internal sealed record RequestHeader(RequestPart Part, MessageId Request = default, uint TimeoutMillis = 0)
{
    /// <summary>The channel whose handlers and validator a request is for, or null for those of the peer.</summary>
    public ChannelId? Channel { get; init; }
}

/// <summary>The meaning of a message with a <see cref="RequestHeader"/>. The values are those on the wire.</summary>
internal enum RequestPart
{
    Request = 1,

    /// <summary>The payload is the handler's answer.</summary>
    Answer = 2,

    /// <summary>The payload says in UTF-8 why there is no answer.</summary>
    Failed = 3,

    NoHandler = 4,

    /// <summary>The request was not handled, because too many others are.</summary>
    Busy = 5,

    /// <summary>The handler has given up, because the asker's time was over.</summary>
    TimedOut = 6,

    /// <summary>The validator of the request's channel has not accepted it.</summary>
    Rejected = 7,
}
