using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>Describes a relay and its network at one moment.</summary>
/// <param name="Clients">How many clients the relay has.</param>
/// <param name="Relays">How many other relays its network has.</param>
/// <param name="RemoteClients">How many clients the other relays have.</param>
/// <param name="Counters">The relay's counters since it started or last crashed.</param>
internal sealed record RelayReport(int Clients, int Relays, int RemoteClients, RelayCounters Counters)
{
    /// <summary>How the clients that use <c>hypertoken.js</c> reach each other.</summary>
    public PathReport Paths { get; init; } = new(0, 0, 0, RoundTrip: null);
}
