using System.Net;

namespace HyperToken.Transport.Sockets;

/// <summary>
/// Finds the proxy for links to <c>wss://</c> in the variables <c>HTTPS_PROXY</c> or <c>ALL_PROXY</c>, and the hosts that are reached
/// without one in <c>NO_PROXY</c>. Links to <c>ws://</c> are never sent through a proxy: few proxies allow such connections, and most of
/// these links stay within one network.
/// </summary>
/// <remarks>
/// .NET reads the same variables, but it proxies loopback connections, and supports neither <c>*</c> nor ranges such as 10.0.0.0/8.
/// </remarks>
internal sealed class EnvironmentProxy : IWebProxy
{
    private readonly Uri? _proxy;
    private readonly string[] _bypassList;

    /// <param name="read">Reads an environment variable.</param>
    public EnvironmentProxy(Func<string, string?> read)
    {
        var text = First("https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY");
        if (Uri.TryCreate(text?.Contains("://", StringComparison.Ordinal) == false ? $"http://{text}" : text, UriKind.Absolute, out _proxy)
            && _proxy.UserInfo.Split(':', 2) is [{ Length: > 0 } user, .. var password])
            Credentials = new NetworkCredential(Uri.UnescapeDataString(user), Uri.UnescapeDataString(string.Concat(password)));

        _bypassList = (First("no_proxy", "NO_PROXY") ?? "").Split(
            [',', ' '], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

        string? First(params string[] names) => names.Select(read).FirstOrDefault(value => !string.IsNullOrWhiteSpace(value));
    }

    /// <summary>The proxy that the environment of this process names.</summary>
    public static EnvironmentProxy Instance { get; } = new(Environment.GetEnvironmentVariable);

    /// <summary>The name and password for the proxy, if its address has them.</summary>
    public ICredentials? Credentials { get; set; }

    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : _proxy;

    public bool IsBypassed(Uri host) =>
        _proxy is null || host.Scheme is not ("wss" or "https") || host.IsLoopback || _bypassList.Any(entry => Matches(entry, host));

    /// <summary>
    /// Whether a <c>NO_PROXY</c> entry matches a host. An entry is <c>*</c>, a domain with its subdomains, an IP address or a CIDR range. A
    /// domain or an address may be restricted to one port.
    /// </summary>
    private static bool Matches(string entry, Uri host)
    {
        if (entry == "*")
            return true;
        if (IPAddress.TryParse(host.IdnHost, out var address))
            return (IPNetwork.TryParse(entry, out var range) && range.Contains(address))
                || (IPEndPoint.TryParse(entry, out var endpoint) && endpoint.Address.Equals(address) && MatchesPort(endpoint.Port));

        var (name, port) = entry.LastIndexOf(':') is var colon and > 0 && int.TryParse(entry.AsSpan(colon + 1), out var number)
            ? (entry[..colon], number)
            : (entry, 0);
        name = name.TrimStart('*').TrimStart('.');
        return MatchesPort(port)
            && (host.IdnHost.Equals(name, StringComparison.OrdinalIgnoreCase)
                || host.IdnHost.EndsWith($".{name}", StringComparison.OrdinalIgnoreCase));

        // Port 0 means that the entry names no port.
        bool MatchesPort(int wanted) => wanted == 0 || wanted == host.Port;
    }
}
