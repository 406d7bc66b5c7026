namespace HyperToken.Rooms.Relaying;

/// <summary>
/// How the clients of a relay reach each other. It covers clients that use <c>hypertoken.js</c> and know other such clients. Each client
/// counts once, under its best path.
/// </summary>
/// <param name="Direct">The number of clients that reach others directly.</param>
/// <param name="Turn">The number of clients that reach others through a TURN server at best.</param>
/// <param name="Relay">The number of clients that reach others through relays only.</param>
/// <param name="RoundTrip">The median of their mean round trips, or null if none has been measured.</param>
internal sealed record PathReport(int Direct, int Turn, int Relay, TimeSpan? RoundTrip)
{
    /// <summary>Aggregates the clients' reports.</summary>
    internal static PathReport Of(IEnumerable<RelayClient> clients)
    {
        var direct = 0;
        var turn = 0;
        var relay = 0;
        var roundTrips = new List<TimeSpan>();
        foreach (var client in clients)
        {
            if (client.Paths is not { } paths)
                continue;

            if (paths.Direct > 0)
                direct++;
            else if (paths.Turn > 0)
                turn++;
            else if (paths.Relay > 0)
                relay++;
            else
                continue; // Without a path there is nothing to measure, whatever the client says.

            if (paths.RoundTrip is { } roundTrip)
                roundTrips.Add(roundTrip);
        }

        roundTrips.Sort();
        return new PathReport(direct, turn, relay, roundTrips.Count > 0 ? roundTrips[roundTrips.Count / 2] : null);
    }
}
