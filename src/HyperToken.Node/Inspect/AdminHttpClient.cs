using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using HyperToken.Listeners.Admin;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Inspect;

internal sealed class AdminHttpClient : IDisposable
{
    public const string LocalTokenAdvice =
        "If it has no configured token, run this command on its machine as the account that runs the process, or as root.";

    /// <summary>Exceeds the time that the endpoint waits for its peer, so that the endpoint's own error arrives first.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(35);

    private const int MaxAnswerBytes = 64 << 20;
    private readonly AdminRequestSettings _settings;
    private readonly HttpClient _http;

    public AdminHttpClient(AdminRequestSettings settings)
    {
        _settings = settings;

        // Send the token to the named endpoint only: not to where it redirects, and not through a proxy.
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,

            // A connection that is older than a token may lead to an earlier owner of the port.
            PooledConnectionLifetime = TimeSpan.Zero,
        };
        _http = new HttpClient(handler) { Timeout = RequestTimeout, MaxResponseContentBufferSize = MaxAnswerBytes };
    }

    /// <summary>Sends the query.</summary>
    /// <returns>The answer, a JSON object.</returns>
    /// <exception cref="AdminRequestException">The endpoint did not respond, or rejected the query.</exception>
    public async Task<JsonElement> AskAsync(CancellationToken stop)
    {
        try
        {
            using var response = await SendAsync(stop);
            var answer = Read(await response.Content.ReadAsByteArrayAsync(stop));
            if (response.IsSuccessStatusCode && answer is { } good)
                return good;

            throw new AdminRequestException(Explain(response, answer));
        }
        catch (HttpRequestException failed)
        {
            throw new AdminRequestException(
                $"nobody answers at {_settings.Endpoint}: {failed.Message.TrimEnd('.')}. "
                + "Start the process with --admin, and name the address it prints.");
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new AdminRequestException($"no answer from {_settings.Endpoint} within {RequestTimeout.TotalSeconds:0} s.");
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>The user's token comes first, but it may be one for other processes, as in an environment variable.</summary>
    private async Task<HttpResponseMessage> SendAsync(CancellationToken stop)
    {
        if (_settings.Token is null)
            return await SendWithLocalTokenAsync(stop) ?? await SendAsync(_settings.RequestUri, token: null, stop);

        var response = await SendAsync(_settings.RequestUri, _settings.Token, stop);
        if (response.StatusCode != HttpStatusCode.Unauthorized || await SendWithLocalTokenAsync(stop) is not { } second)
            return response;

        response.Dispose();
        return second;
    }

    /// <summary>Returns null if the process tells this account no token. It has a new one after each restart.</summary>
    private async Task<HttpResponseMessage?> SendWithLocalTokenAsync(CancellationToken stop) =>
        await LocalToken.FindAsync(_settings.Endpoint, stop) is { } found
            ? await SendAsync(new UriBuilder(_settings.RequestUri) { Host = found.Address.ToString() }.Uri, found.Token, stop)
            : null;

    private async Task<HttpResponseMessage> SendAsync(Uri url, string? token, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(_settings.IsCommand ? HttpMethod.Post : HttpMethod.Get, url);
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);

        // A certificate is checked against the name that the user has given.
        if (url.Host != _settings.Endpoint.Host)
            request.Headers.Host = _settings.Endpoint.Authority;

        return await _http.SendAsync(request, stop);
    }

    private string Explain(HttpResponseMessage response, JsonElement? answer)
    {
        var error = answer is { } json && json.TryGetProperty("error", out var text) && text.ValueKind == JsonValueKind.String
            ? Printable.Of(text.GetString()!)
            : null;
        if (error is null)
        {
            return $"{_settings.Endpoint} is not an admin endpoint: "
                + $"it answers {_settings.RequestUri.AbsolutePath} with {(int)response.StatusCode} and without the expected JSON. "
                + "Name the address that the process was given with --admin.";
        }

        if (_settings.ActionDescription is { } action && response.StatusCode is HttpStatusCode.MethodNotAllowed or HttpStatusCode.NotFound)
            return $"{_settings.Endpoint} cannot {action}: it does not offer that, or needs an update. "
                + (_settings.RemedyIfUnknown ?? "Ask another node.");
        if (_settings.IsCommand && response.StatusCode == HttpStatusCode.MethodNotAllowed)
            return $"{_settings.Endpoint} cannot {_settings.Query}: it is not a peer or relay of this program, or needs an update. "
                + (_settings.RemedyIfUnknown ?? "Restart it instead.");
        if (response.StatusCode != HttpStatusCode.Unauthorized)
            return $"{_settings.Endpoint} refuses: {error.TrimEnd('.')}.";

        return _settings.Token is null
            ? $"{_settings.Endpoint} requires a token: set HYPERTOKEN_ADMIN_TOKEN or use --token. {LocalTokenAdvice}"
            : $"{_settings.Endpoint} does not accept this token.";
    }

    private static JsonElement? Read(byte[] content)
    {
        try
        {
            var answer = JsonSerializer.Deserialize<JsonElement>(content);
            return answer.ValueKind == JsonValueKind.Object ? answer : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
