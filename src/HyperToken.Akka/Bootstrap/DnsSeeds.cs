using System.Net;
using System.Net.Sockets;
using HyperToken.Seeds;
using HyperToken.Transport;

namespace HyperToken.Bootstrap;

/// <summary>
/// Finds the peers behind a DNS name. It resolves the name every time, because the addresses change, as in a Kubernetes service.
/// </summary>
internal sealed class DnsSeeds(string name, int port, string path) : ISeedSource
{
    public async Task<IReadOnlyList<string>> FindAsync(CancellationToken stop)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(name, stop).ConfigureAwait(false);
            return [.. addresses.Select(address => PeerAddress.Parse($"ws://{new IPEndPoint(address, port)}{path}"))
                .OfType<string>()
                .Distinct()];
        }
        catch (SocketException unknown)
        {
            throw new SeedException($"The name {name} has no address: {unknown.Message}", unknown);
        }
    }
}
