using System.Globalization;
using System.Net.WebSockets;
using System.Text.RegularExpressions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Clients that reach three relays through a load balancer, which runs with its example from <c>docker/</c>.</summary>
public sealed partial class LoadBalancerTests : IDisposable
{
    private const int Relays = 3;
    private const int Clients = 30;
    private const int MessagesPerClient = 10;
    private readonly int _port = Ports.FreeInARow(1 + (2 * Relays));
    private readonly NodeProcess[] _relays = new NodeProcess[Relays];
    private readonly RelayClient[] _clients = new RelayClient[Clients];
    private readonly HttpClient _http = new();
    private LoadBalancer? _balancer;
    private volatile bool _isOver;

    [LoadBalancerFact("nginx")]
    public Task Clients_should_come_back_through_nginx_when_relays_end() => RunAsync("nginx");

    [LoadBalancerFact("haproxy")]
    [Trait("Run", "Nightly")]
    public Task Clients_should_come_back_through_HAProxy_when_relays_end() => RunAsync("haproxy");

    public void Dispose()
    {
        _isOver = true;
        foreach (var started in (IDisposable?[])[_http, .. _clients, _balancer, .. _relays])
            started?.Dispose();
    }

    private async Task RunAsync(string program)
    {
        for (var relay = 0; relay < Relays; relay++)
        {
            string[] join = relay == 0 ? [] : ["--join", $"127.0.0.1:{PortOf(0)}"];
            _relays[relay] = NodeProcess.Start(
                ["relay", "--open", "--listen", $"127.0.0.1:{PortOf(relay)}", "--admin", $"127.0.0.1:{AdminPortOf(relay)}", .. join]);
            await (relay == 0 ? _relays[0].ReadyAsync() : _relays[relay].JoinedAsync());
        }

        _balancer = new LoadBalancer(program, _port);
        await _balancer.ReadyAsync();
        for (var client = 0; client < Clients; client++)
            _ = StayConnectedAsync(client);

        await AllClientsAreAtAsync(0, 1, 2);
        _relays[0].Kill();
        _relays[1].Terminate();
        await AllClientsAreAtAsync(2);

        await Task.WhenAll(_clients.Select(client => client.CountAsync(MessagesPerClient)));
        await Poll.UntilAsync(
            () => _clients.All(one => _clients.All(other => one == other || one.ReceivedFrom(other) == MessagesPerClient)),
            () => $"clients have heard {string.Join(", ", _clients.Select(one => _clients.Sum(one.ReceivedFrom)))} messages");
    }

    private int PortOf(int relay) => _port + 1 + relay;

    private int AdminPortOf(int relay) => _port + 1 + Relays + relay;

    /// <summary>Connects, and does so again whenever the connection ends, as browsers do.</summary>
    private async Task StayConnectedAsync(int number)
    {
        while (!_isOver)
        {
            try
            {
                _clients[number] = await RelayClient.ConnectAsync(
                    new Uri($"ws://127.0.0.1:{_port}/?hypertoken-session=client-number-{number:00}"));
                await _clients[number].Ended;
            }
            catch (Exception failure) when (failure is WebSocketException or OperationCanceledException)
            {
                // The load balancer has not noticed yet that a relay is gone.
                await Task.Delay(20);
            }
        }
    }

    /// <summary>Waits until each of these relays has some of the clients, and they have welcomed all.</summary>
    private async Task AllClientsAreAtAsync(params int[] relays)
    {
        int[] clients = [];
        var welcomed = _clients.Where(client => client is { Ended.IsCompleted: false });
        await Poll.UntilAsync(
            async () =>
            {
                clients = await Task.WhenAll(relays.Select(CountClientsAsync));
                return clients.Sum() == Clients && !clients.Contains(0) && welcomed.Count() == Clients;
            },
            () => $"the relays have {string.Join(", ", clients)} clients, and {welcomed.Count()} are welcomed");
    }

    private async Task<int> CountClientsAsync(int relay)
    {
        using var answer = await _http.GetAsync(new Uri($"http://127.0.0.1:{AdminPortOf(relay)}/metrics"));

        // A busy relay may give up on the request.
        var metric = ClientsMetric().Match(await answer.Content.ReadAsStringAsync());
        return metric.Success ? int.Parse(metric.Groups[1].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    [GeneratedRegex(@"^hypertoken_relay_clients(?:{.*})? (\d+)", RegexOptions.Multiline)]
    private static partial Regex ClientsMetric();
}
