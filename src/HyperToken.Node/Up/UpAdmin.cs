using HyperToken.Metrics;
using HyperToken.Relay.Admin;

namespace HyperToken.Node.Up;

/// <summary>The admin endpoint of <c>hypertoken up</c>, if one is configured.</summary>
internal sealed class UpAdmin : IAsyncDisposable
{
    private readonly AdminSettings? _settings;
    private readonly UpNetwork _network;
    private AdminServer? _server;

    /// <param name="settings">Its address and token; null for no endpoint.</param>
    /// <param name="network">The peers.</param>
    public UpAdmin(AdminSettings? settings, UpNetwork network)
    {
        _settings = settings;
        _network = network;
    }

    /// <summary>The address it listens at; null if it does not.</summary>
    public Uri? Address => _server?.Address;

    /// <summary>Starts the endpoint. A peer must be running, because the endpoint serves the first peer's metrics.</summary>
    public async Task StartAsync()
    {
        if (_settings is not null)
            _server = await AdminServer.StartAsync(
                _settings, UpQueries.Of(_network), await PeerMetrics.StartAsync(_network.LivePeers[0].Peer));
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
    }
}
