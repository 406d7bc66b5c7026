namespace HyperToken.Relay.Clients;

/// <summary>Why a client's connection has ended.</summary>
internal enum CloseReason
{
    /// <summary>The client has closed it.</summary>
    Client = 0,

    /// <summary>The connection broke.</summary>
    Lost,

    /// <summary>The client violated the WebSocket protocol.</summary>
    Misspoken,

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
}
