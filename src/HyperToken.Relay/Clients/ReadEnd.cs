namespace HyperToken.Relay.Clients;

/// <summary>Why reading from a client has ended.</summary>
internal enum ReadEnd
{
    /// <summary>The client has closed the connection.</summary>
    Closed = 0,

    /// <summary>The client violated the WebSocket protocol. The framework has sent it a close frame.</summary>
    ProtocolError,

    /// <summary>The connection has broken.</summary>
    Lost,
}
