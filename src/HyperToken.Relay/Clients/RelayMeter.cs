using System.Collections.Immutable;
using HyperToken.Operations;

namespace HyperToken.Relay.Clients;

/// <summary>Measures the relays of the process, with the same meter as their peers.</summary>
internal static class RelayMeter
{
    private static ImmutableList<ClientRelay> _relays = [];

    static RelayMeter()
    {
        foreach (var instrument in RelayInstrument.All)
            PeerMeter.AddInstrument(instrument, () => _relays.Select(relay => (relay.Shared.Peer.Id.ShortId, relay)));
    }

    /// <summary>Measures a relay from now on.</summary>
    public static void Add(ClientRelay relay) => ImmutableInterlocked.Update(ref _relays, relays => relays.Add(relay));

    /// <summary>Stops measuring a relay.</summary>
    public static void Remove(ClientRelay relay) => ImmutableInterlocked.Update(ref _relays, relays => relays.Remove(relay));
}
