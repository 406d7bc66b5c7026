using System.Net;
using System.Security.Cryptography;
using HyperToken.Listeners.Access;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Admin;

/// <summary>The random token of an admin endpoint that has no configured one. It is offered at each of the server's addresses.</summary>
internal sealed class LocalToken : IDisposable
{
    private static readonly IPAddress[] Loopbacks = [IPAddress.Loopback, IPAddress.IPv6Loopback];

    private readonly string _token = RandomNumberGenerator.GetHexString(TokenOffer.TokenLength, lowercase: true);
    private readonly AccessToken _check;
    private readonly Dictionary<IPEndPoint, TokenOffer> _offers = [];
    private readonly Lock _lock = new();

    public LocalToken() => _check = AccessToken.Of(_token, others: [])!;

    /// <summary>
    /// Returns the token of an endpoint on this machine, and the only address that may get it: <c>localhost</c> has two, and another
    /// account may listen at the other one. Returns null if no process offers a token to this account.
    /// </summary>
    public static async Task<(string Token, IPAddress Address)?> FindAsync(Uri endpoint, CancellationToken stop)
    {
        foreach (var address in LoopbacksOf(endpoint.Host))
        {
            if (await TokenOffer.FetchAsync(new IPEndPoint(address, endpoint.Port), stop).ConfigureAwait(false) is { } token)
                return (token, address);
        }

        return null;
    }

    public bool IsInHeaderOf(HttpRequest request) => _check.IsInHeaderOf(request);

    /// <summary>Begins the offers. A failure is only logged, because the process can do its work without commands.</summary>
    /// <param name="urls">The addresses at which the server already listens.</param>
    /// <param name="warn">Logs a failure.</param>
    public void Offer(IEnumerable<string> urls, Action<string> warn)
    {
        var endpoints = urls.Select(BindingAddress.Parse)
            .SelectMany(url => LoopbacksOf(url.Host), (url, address) => new IPEndPoint(address, url.Port));
        lock (_lock)
        {
            foreach (var endpoint in endpoints.Where(each => !_offers.ContainsKey(each)))
            {
                try
                {
                    _offers[endpoint] = new TokenOffer(endpoint, _token, warn);
                }
                catch (Exception failure) when (TokenOffer.IsFailure(failure))
                {
                    warn($"The admin endpoint at {endpoint} cannot hand out its token, so it refuses all changes: "
                        + $"{failure.Message.TrimEnd('.')}. Configure a token with --admin-token-file FILE, or AdminSettings.Token.");
                }
            }
        }
    }

    /// <summary>Ends the offers. Call it before the server closes its ports.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            foreach (var offer in _offers.Values)
                offer.Dispose();

            _offers.Clear();
        }
    }

    /// <summary>The loopback addresses that a host of a URL includes.</summary>
    private static IPAddress[] LoopbacksOf(string host) => host switch
    {
        "localhost" or "[::]" => Loopbacks,
        "0.0.0.0" => [IPAddress.Loopback],
        _ => IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address) ? [address] : [],
    };
}
