using HyperToken.Overlay;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Relay.Clients;

/// <summary>Lists the clients of a relay, as the admin endpoint shows them at <c>/admin/relay/clients</c>.</summary>
/// <param name="Count">The number of all its clients.</param>
/// <param name="Clients">The busiest clients, by queued bytes plus bytes per second.</param>
internal sealed record ClientsView(int Count, IReadOnlyList<ClientView> Clients)
{
    private const int MaxListed = 100;

    /// <summary>The number of rooms at all relays that have responded.</summary>
    public int RoomCount { get; init; }

    /// <summary>Whether relays that have not responded may have further rooms.</summary>
    public bool IsRoomCountPartial { get; init; }

    /// <summary>The largest rooms.</summary>
    public IReadOnlyList<AdminRoomView> Rooms { get; init; } = [];

    public static ClientsView Of(IEnumerable<ClientConnection> connections, RoomList held, RoomCount rooms, Instant now)
    {
        var open = connections.Where(each => each.Client is not null).ToArray();
        var busiest = open.OrderByDescending(each => each.WaitingBytes + each.Traffic.Rates.Bytes).Take(MaxListed);
        return new ClientsView(open.Length, [.. busiest.Select(each => ClientView.Of(each, now))])
        {
            RoomCount = rooms.Count,
            IsRoomCountPartial = rooms.IsPartial,
            Rooms = [.. rooms.Largest.Select(room => AdminRoomView.Of(room, held.Find(room.Code)))],
        };
    }
}

/// <summary>Shows one room.</summary>
/// <param name="Code">Its code.</param>
/// <param name="Members">The number of its clients at all relays.</param>
/// <param name="Here">The number of its clients at this relay.</param>
/// <param name="StateCharacters">The length of its state.</param>
/// <param name="KeepStateMs">For how long the state outlives the last member.</param>
internal sealed record AdminRoomView(string Code, int Members, int Here, long StateCharacters, double KeepStateMs)
{
    public static AdminRoomView Of(CensusRoom room, Room? held) =>
        new(room.Code, room.Size, held?.OwnClients.Count() ?? 0, room.Characters, room.KeepMs);
}

/// <summary>Shows one client. <i>Received</i> and <i>sent</i> are from the relay's point of view.</summary>
internal sealed record ClientView(
    string Id, string Address, double ConnectedMs, long Received, long ReceivedBytes, double ReceivedPerSecond, long Sent, long SentBytes,
    double SentPerSecond, long WaitingBytes, long Dropped)
{
    /// <summary>The code of its room, or null.</summary>
    public string? Room { get; init; }

    public static ClientView Of(ClientConnection connection, Instant now)
    {
        var traffic = connection.Traffic;
        return new ClientView(
            connection.Client!.Id, $"{connection.Address}", Math.Round((now - traffic.Since).TotalMilliseconds),
            traffic.Received, traffic.ReceivedBytes, Math.Round(traffic.Rates.Received, 1),
            traffic.Sent, traffic.SentBytes, Math.Round(traffic.Rates.Sent, 1), connection.WaitingBytes, connection.Dropped)
        {
            Room = connection.Client.Room,
        };
    }
}
