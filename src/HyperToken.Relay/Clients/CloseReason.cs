namespace HyperToken.Relay.Clients;

/// <summary>Why a client's connection has ended.</summary>
internal enum CloseReason
{
    /// <summary>The client has closed it.</summary>
    Client = 0,

    /// <summary>The connection broke.</summary>
    Lost,

    /// <summary>The client violated the WebSocket protocol.</summary>
    ProtocolViolation,

    /// <summary>The client has sent too many messages.</summary>
    RateLimit,

    /// <summary>The client has sent a message that is too long.</summary>
    TooLong,

    /// <summary>The client did not keep up with its messages.</summary>
    TooSlow,

    /// <summary>The client did not answer a ping.</summary>
    Silent,

    /// <summary>The relay or its web server stops.</summary>
    Stopping,

    /// <summary>The client has sent a long message, and the process has little memory left.</summary>
    Memory,

    /// <summary>Another connection has taken over the client's session.</summary>
    Replaced,

    /// <summary>The client's token has expired, or the relay no longer has it.</summary>
    TokenExpired,

    /// <summary>The client's new token grants other rights.</summary>
    RightsChanged,

    /// <summary>The application has removed the client's user.</summary>
    UserRemoved,

    /// <summary>Relays have bound the client's room to different names.</summary>
    RoomContested,

    /// <summary>The access check threw or timed out when the client returned to its room.</summary>
    CheckFailed,
}
