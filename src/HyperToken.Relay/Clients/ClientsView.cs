using HyperToken.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>Lists the clients of a relay, as the admin endpoint shows them at <c>/admin/relay/clients</c>.</summary>
/// <param name="Count">The number of all its clients.</param>
/// <param name="Clients">The busiest, by the bytes that wait for them and those that they send and get in a second.</param>
internal sealed record ClientsView(int Count, IReadOnlyList<ClientView> Clients)
{
    private const int MaxListed = 100;

    public static ClientsView Of(IEnumerable<ClientConnection> connections, Instant now)
    {
        var open = connections.Where(each => each.Client is not null).ToArray();
        return new ClientsView(open.Length, [.. open.OrderByDescending(each => each.WaitingBytes + each.Traffic.Rates.Bytes).Take(MaxListed).Select(each => ClientView.Of(each, now))]);
    }
}

/// <summary>Shows one client. <i>Received</i> and <i>sent</i> are meant from the relay's side. Its room stays out, because the code lets anybody in.</summary>
internal sealed record ClientView(
    string Id, string Address, double ConnectedMs, long Received, long ReceivedBytes, double ReceivedPerSecond, long Sent, long SentBytes, double SentPerSecond, long WaitingBytes, long Dropped)
{
    public static ClientView Of(ClientConnection connection, Instant now)
    {
        var traffic = connection.Traffic;
        return new ClientView(
            connection.Client!.Id, $"{connection.Address}", Math.Round((now - traffic.Since).TotalMilliseconds),
            traffic.Received, traffic.ReceivedBytes, Math.Round(traffic.Rates.Received, 1),
            traffic.Sent, traffic.SentBytes, Math.Round(traffic.Rates.Sent, 1), connection.WaitingBytes, connection.Dropped);
    }
}
