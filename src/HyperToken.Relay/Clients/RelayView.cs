using System.Text.Json;
using HyperToken.Operations;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>Describes a relay, as the admin endpoint shows it at <c>/admin/relay</c>.</summary>
/// <param name="Id">The id of its peer.</param>
/// <param name="Clients">How many clients the relay has.</param>
/// <param name="Relays">How many other relays its network has.</param>
/// <param name="RemoteClients">How many clients the other relays have.</param>
/// <param name="Counters">
/// The relay's counters since its start. A key is the instrument's name without <c>hypertoken.relay.</c>, followed by its reason if it has
/// one, in camel case: <c>clientClosedTooSlow</c>.
/// </param>
internal sealed record RelayView(string Id, int Clients, int Relays, int RemoteClients, IReadOnlyDictionary<string, long> Counters)
{
    private const string Prefix = "hypertoken.relay.";

    /// <summary>How the relay's clients that use <c>hypertoken.js</c> reach each other.</summary>
    public PathsView Paths { get; init; } = new(0, 0, 0, RoundTripMs: null);

    internal static RelayView Of(ClientRelay relay) => new(
        relay.Shared.Peer.Id.ToString(),
        relay.Clients,
        relay.Report.Relays,
        relay.Report.RemoteClients,
        RelayInstrument.All.Where(instrument => instrument.Kind == InstrumentKind.Counter)
            .SelectMany(
                instrument => instrument.Read(relay),
                (instrument, reading) => (Name: NameOf(instrument.Name, reading.Tags.FirstOrDefault().Value as string), reading.Value))
            .ToDictionary(counter => counter.Name, counter => (long)counter.Value))
    {
        Paths = PathsView.Of(relay.Report.Paths),
    };

    /// <summary>Names a counter in the style of the other admin responses, such as <c>clientClosedTooSlow</c>.</summary>
    private static string NameOf(string instrument, string? reason)
    {
        var words = $"{instrument[Prefix.Length..]}.{reason}".Split('.', '_').Where(word => word.Length > 0);
        return JsonNamingPolicy.CamelCase.ConvertName(string.Concat(words.Select(word => $"{char.ToUpperInvariant(word[0])}{word[1..]}")));
    }
}

/// <summary>Counts a relay's clients by the path on which they reach other clients. Each client counts once, under its best path.</summary>
/// <param name="Direct">How many reach others directly.</param>
/// <param name="Turn">How many reach others through a TURN server at best.</param>
/// <param name="Relay">How many reach others through relays only.</param>
/// <param name="RoundTripMs">
/// The median of the clients' mean round trips to the others, in milliseconds; null if none has been measured.
/// </param>
internal sealed record PathsView(int Direct, int Turn, int Relay, double? RoundTripMs)
{
    internal static PathsView Of(PathReport paths) =>
        new(paths.Direct, paths.Turn, paths.Relay, paths.RoundTrip is { } roundTrip ? ViewFormat.Milliseconds(roundTrip) : null);
}
