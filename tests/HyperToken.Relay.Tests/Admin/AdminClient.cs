using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using HyperToken.Listeners.Admin;
using HyperToken.Relay.Admin;

namespace HyperToken.Relay.Tests.Admin;

/// <summary>A plain HTTP client for an admin server.</summary>
internal sealed class AdminClient : IDisposable
{
    private readonly HttpClient _http;

    public AdminClient(AdminServer server)
        : this(server.Address)
    {
    }

    public AdminClient(Uri address) => _http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
    {
        // Loopback also reaches a server that listens on all addresses.
        BaseAddress = new UriBuilder(address) { Host = "127.0.0.1" }.Uri,
    };

    /// <summary>Returns a client that sends the token which the server tells this account.</summary>
    public static async Task<AdminClient> WithLocalTokenAsync(Uri address)
    {
        var client = new AdminClient(address);
        var found = await LocalToken.FindAsync(address, CancellationToken.None);
        client._http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", found!.Value.Token);
        return client;
    }

    /// <summary>Sends a request with the given headers.</summary>
    public async Task<HttpResponseMessage> SendAsync(string path, HttpMethod? method = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, path);
        foreach (var (name, value) in headers)
            Assert.True(request.Headers.TryAddWithoutValidation(name, value));

        return await _http.SendAsync(request);
    }

    /// <summary>Returns the response to a query.</summary>
    public async Task<JsonElement> AnswerAsync(string path)
    {
        using var response = await SendAsync(path);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return await JsonOf(response);
    }

    /// <summary>Returns the status and the error message of a rejected query.</summary>
    public async Task<(HttpStatusCode Status, string Error)> RefusalAsync(
        string path, HttpMethod? method = null, params (string Name, string Value)[] headers)
    {
        using var response = await SendAsync(path, method, headers);
        var json = await JsonOf(response);
        var error = Assert.Single(json.EnumerateObject());
        Assert.Equal("error", error.Name);
        return (response.StatusCode, error.Value.GetString()!);
    }

    public void Dispose() => _http.Dispose();

    private static async Task<JsonElement> JsonOf(HttpResponseMessage response)
    {
        Assert.Equal("application/json; charset=utf-8", response.Content.Headers.ContentType?.ToString());
        Assert.Equal("no-store", response.Headers.CacheControl?.ToString());
        return JsonDocument.Parse(await response.Content.ReadAsStringAsync()).RootElement;
    }
}
