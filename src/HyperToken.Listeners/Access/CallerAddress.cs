using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace HyperToken.Listeners.Access;

/// <summary>Determines the IP address of a client or peer, even behind a proxy.</summary>
internal sealed class CallerAddress
{
    /// <summary>The leading bytes of an IPv6 address, which an internet provider assigns. Its customer chooses the rest.</summary>
    private const int PrefixBytes = 8;

    private readonly ForwardedHeadersMiddleware? _proxies;

    /// <param name="trustedProxies">The proxies whose <c>X-Forwarded-For</c> header is trusted.</param>
    public CallerAddress(IReadOnlyList<System.Net.IPNetwork> trustedProxies)
    {
        // With an empty list, the framework would trust every caller.
        if (trustedProxies.Count == 0)
            return;

        var options = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedFor, ForwardLimit = null };
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var proxy in trustedProxies)
            options.KnownIPNetworks.Add(proxy);

        _proxies = new ForwardedHeadersMiddleware(_ => Task.CompletedTask, NullLoggerFactory.Instance, Options.Create(options));
    }

    /// <inheritdoc cref="Of(IPAddress)"/>
    /// <remarks>Behind a trusted proxy, this also replaces the request's remote address with the forwarded one.</remarks>
    public IPAddress Of(HttpContext context)
    {
        _proxies?.ApplyForwarders(context);
        return Of(context.Connection.RemoteIpAddress ?? IPAddress.None);
    }

    /// <summary>
    /// Returns the address to which limits apply. For IPv6 this is the /64 prefix, which a provider assigns to one customer.
    /// </summary>
    public static IPAddress Of(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4();
        if (address.AddressFamily != AddressFamily.InterNetworkV6)
            return address;

        var bytes = address.GetAddressBytes();
        bytes.AsSpan(PrefixBytes).Clear();
        return new IPAddress(bytes);
    }
}
