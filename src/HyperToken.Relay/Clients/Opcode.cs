namespace HyperToken.Relay.Clients;

/// <summary>The type of a WebSocket frame (RFC 6455, section 5.2).</summary>
internal enum Opcode : byte
{
    /// <summary>Marks bytes that already consist of complete frames. This value is never sent.</summary>
    AlreadyFramed = 0,

    /// <summary>A message in UTF-8.</summary>
    Text = 1,

    /// <summary>A binary message.</summary>
    Binary = 2,

    /// <summary>Starts or completes the closing handshake.</summary>
    Close = 8,

    /// <summary>A keep-alive request.</summary>
    Ping = 9,

    /// <summary>The response to a ping.</summary>
    Pong = 10,
}
