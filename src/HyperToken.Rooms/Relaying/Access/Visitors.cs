namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A <i>visitor</i> is a client without credentials at a relay of a private network. It reaches the clients of all relays, but exchanges
/// no messages or claims with the peers, which the network keeps from strangers.
/// </summary>
internal static class Visitors
{
    public const string Rule = "In a private network, only authenticated clients exchange messages and claims with .NET peers. "
        + "To allow all clients that, set hypertoken.relay.public-lobby = on (--public-lobby).";
}
