namespace HyperToken.Relay.Clients;

/// <summary>Why the relay refused a client.</summary>
internal enum RefusalReason
{
    /// <summary>There are too many clients.</summary>
    Full = 0,

    /// <summary>There are too many clients from its address.</summary>
    Address,

    /// <summary>The client runs in a web page that may not connect.</summary>
    Origin,

    /// <summary>The process has little memory left.</summary>
    Memory,

    /// <summary>The client has not presented a valid token.</summary>
    Token,

    /// <summary>The process has few file descriptors left.</summary>
    Files,

    /// <summary>The client wants a room, and the relay has not joined its network yet.</summary>
    Joining,

    /// <summary>The client has a user, and the relay cannot read from its folder which users are removed.</summary>
    Disk,
}
