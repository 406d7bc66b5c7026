using System.Text.Json;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;

namespace HyperToken.Relay.Tests.Protocol;

/// <summary>
/// The relay that these tests speak to as a client. It is one of ours, started for the test, unless a variable of the environment names
/// another: <c>HYPERTOKEN_RELAY_URL</c> one with the usual settings, <c>HYPERTOKEN_MSGPACK_RELAY_URL</c> one that answers in MessagePack
/// and has no rate limit. Tests must then run one after the other: <c>dotnet test … -- xUnit.ParallelizeTestCollections=false</c>.
/// </summary>
internal sealed class RelayUnderTest : IAsyncDisposable
{
    private readonly Uri[] _urls;
    private readonly TestRelay[] _own;
    private readonly List<ProtocolClient> _clients = [];
    private readonly HttpClient _http = new();

    private RelayUnderTest(Uri[] urls, TestRelay[] own) => (_urls, _own) = (urls, own);

    /// <summary>Returns a relay with the default settings, or with the given ones if the test starts it.</summary>
    public static Task<RelayUnderTest> StartAsync(ClientSettings? settings = null) =>
        StartAsync("HYPERTOKEN_RELAY_URL", settings ?? new ClientSettings());

    /// <summary>Returns a relay that admits no peers, as the original one and <c>hypertoken relay</c> without options.</summary>
    public static Task<RelayUnderTest> StartClosedAsync() =>
        StartAsync("HYPERTOKEN_RELAY_URL", new ClientSettings(), config: "hypertoken.open = off");

    public static Task<RelayUnderTest> StartMessagePackAsync() => StartAsync(
        "HYPERTOKEN_MSGPACK_RELAY_URL",
        new ClientSettings { MessageLimit = null, Relay = new RelaySettings { Codec = MessageFormat.Binary } });

    /// <summary>Starts our own relay regardless of the environment, for features that other relays lack.</summary>
    public static async Task<RelayUnderTest> StartOwnAsync(ClientSettings settings, string config = "")
    {
        var own = await TestRelay.StartAsync(settings, config: config);
        return new RelayUnderTest([UrlOf(own)], [own]);
    }

    /// <summary>Starts two of our relays that act as one, however slow the machine is. Clients connect to them in turns.</summary>
    public static async Task<RelayUnderTest> StartNetworkAsync()
    {
        var longTimeouts = new ClientSettings
        {
            Relay = new RelaySettings { RoomPatience = TimeSpan.FromSeconds(10), SilenceLimit = TimeSpan.FromMinutes(1) },
        };
        var first = await TestRelay.StartAsync(longTimeouts);
        var second = await TestRelay.StartAsync(longTimeouts, seed: first);
        return new RelayUnderTest([UrlOf(first), UrlOf(second)], [first, second]);
    }

    /// <summary>Connects a client, and takes its welcome.</summary>
    public async Task<ProtocolClient> ConnectAsync(
        string path = "/", Action<System.Net.WebSockets.ClientWebSocketOptions>? configure = null)
    {
        var client = await ProtocolClient.ConnectAsync(new Uri(_urls[_clients.Count % _urls.Length], path), configure);
        _clients.Add(client);
        return client;
    }

    /// <summary>Connects clients, and reads their notices of each other. They have received nothing else.</summary>
    public async Task<ProtocolClient[]> ConnectManyAsync(int count)
    {
        var gathered = new List<ProtocolClient>();
        while (gathered.Count < count)
        {
            var newcomer = await ConnectAsync();
            foreach (var other in gathered)
            {
                Assert.Equal($$"""{"type":"peer:joined","peerId":"{{newcomer.Id}}"}""", await other.NextAsync());
                await newcomer.NextAsync();
            }

            gathered.Add(newcomer);
        }

        return [.. gathered];
    }

    /// <summary>Sends a plain HTTP request.</summary>
    public Task<HttpResponseMessage> AskAsync(string path, HttpMethod? method = null) =>
        _http.SendAsync(new HttpRequestMessage(method ?? HttpMethod.Get, new UriBuilder(new Uri(_urls[0], path)) { Scheme = "http" }.Uri));

    public async Task<JsonElement> HealthAsync()
    {
        using var answer = await AskAsync("/health");
        return await answer.Content.ReadFromJsonAsync<JsonElement>();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            client.Dispose();

        await Poll.UntilAsync(async () => (await HealthAsync()).GetProperty("connections").GetInt32() == 0, "all clients have left");
        _http.Dispose();
        foreach (var relay in _own)
            await relay.DisposeAsync();
    }

    private static Uri UrlOf(TestRelay relay) => new($"ws://{relay.Endpoint}");

    private static async Task<RelayUnderTest> StartAsync(string variable, ClientSettings settings, string config = "") =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } url
            ? new RelayUnderTest([new Uri(url)], [])
            : await StartOwnAsync(settings, config);
}
