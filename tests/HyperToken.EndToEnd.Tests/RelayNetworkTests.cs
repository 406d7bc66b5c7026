namespace HyperToken.EndToEnd.Tests;

/// <summary>Relays and peers as processes of their own, which know each other by addresses only.</summary>
[Trait("Run", "Nightly")]
public sealed class RelayNetworkTests : IDisposable
{
    private const int Peers = 20;
    private const int ClientsPerRelay = 4;
    private const int MessagesPerClient = 250;
    private readonly List<IDisposable> _started = [];

    [Fact]
    public async Task Three_relays_carry_every_message_once_and_two_of_them_lose_nothing_when_the_third_is_killed()
    {
        var relays = await StartRelaysAsync();
        var peers = await StartPeersAsync(relays);
        var clients = new List<RelayClient[]>();
        foreach (var relay in relays)
            clients.Add([.. await Task.WhenAll(Enumerable.Range(0, ClientsPerRelay).Select(_ => RelayClient.ConnectAsync(relay)))]);

        RelayClient[] all = [.. clients.SelectMany(those => those)];
        _started.AddRange(all);
        await AllAsync(all, (one, other) => one.Sees(other), "see each other");

        await Task.WhenAll(all.Select(client => client.CountAsync(MessagesPerClient)));
        await HeardAllAsync(all);
        await Poll.UntilAsync(
            () => peers.All(peer => peer.Messages == all.Sum(client => client.SentCount)),
            () => $"peers have heard {string.Join(", ", peers.Select(peer => peer.Messages))}");

        RelayClient[] survivors = [.. clients[0], .. clients[1]];
        var counting = Task.WhenAll(all.Select(client => CountWhileItLastsAsync(client, survivors)));
        await Poll.UntilAsync(() => survivors[0].ReceivedFrom(survivors[^1]) > MessagesPerClient, () => "nobody goes on counting");
        relays[2].Kill();
        await counting;
        await Task.WhenAll(survivors.Select(client => client.CountAsync(MessagesPerClient)));

        await HeardAllAsync(survivors);
        await AllAsync(survivors, (one, other) => one.Sees(other), "still see each other");
        await Poll.UntilAsync(
            () => !survivors.Any(one => clients[2].Any(one.Sees)), () => "clients of the killed relay are still taken to be there");
    }

    public void Dispose() => _started.ForEach(started => started.Dispose());

    private static async Task CountWhileItLastsAsync(RelayClient client, RelayClient[] survivors)
    {
        try
        {
            await client.CountAsync(MessagesPerClient);
        }
        catch (Exception lost)
            when (lost is System.Net.WebSockets.WebSocketException or OperationCanceledException && !survivors.Contains(client))
        {
            // Its relay was killed.
        }
    }

    private static async Task HeardAllAsync(RelayClient[] clients)
    {
        await AllAsync(clients, (one, other) => one.ReceivedFrom(other) == other.SentCount, "have heard all");
        Assert.Empty(clients.SelectMany(client => client.Duplicates()));
    }

    private static Task AllAsync(RelayClient[] clients, Func<RelayClient, RelayClient, bool> holds, string what) => Poll.UntilAsync(
        () => clients.All(one => clients.All(other => one == other || holds(one, other))),
        () =>
            $"{clients.Sum(one => clients.Count(other => one != other && holds(one, other)))} of {clients.Length * (clients.Length - 1)} "
            + $"pairs {what}");

    private async Task<NodeProcess[]> StartRelaysAsync()
    {
        var first = Start("relay", "--open", "--listen", "127.0.0.1:0", "--rate-limit", "off");
        var address = (await first.ReadyAsync()).GetProperty("address").GetString()!;
        NodeProcess[] relays =
        [
            first,
            Start("relay", "--open", "--listen", "127.0.0.1:0", "--rate-limit", "off", "--join", address),
            Start("relay", "--open", "--listen", "127.0.0.1:0", "--rate-limit", "off", "--join", address),
        ];
        await Task.WhenAll(relays.Select(relay => relay.ReadyAsync()));
        return relays;
    }

    private async Task<NodeProcess[]> StartPeersAsync(NodeProcess[] relays)
    {
        var peers = new NodeProcess[Peers];
        for (var i = 0; i < Peers; i++)
        {
            var seed = (await relays[i % relays.Length].ReadyAsync()).GetProperty("address").GetString()!;
            peers[i] = Start("peer", "--listen", "127.0.0.1:0", "--join", seed);
        }

        await Task.WhenAll(peers.Select(peer => peer.JoinedAsync()));
        return peers;
    }

    private NodeProcess Start(params string[] arguments)
    {
        var process = NodeProcess.Start(arguments);
        _started.Add(process);
        return process;
    }
}
