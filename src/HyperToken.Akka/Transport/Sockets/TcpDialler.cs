using System.Net;
using System.Net.Sockets;

namespace HyperToken.Transport.Sockets;

/// <summary>Opens TCP connections to names and addresses.</summary>
/// <param name="timeout">
/// The connect time-out. It starts after name resolution, so that a slow name server does not count against the peer.
/// </param>
internal sealed class TcpDialler(TimeSpan timeout)
{
    /// <summary>Finds the addresses of a name.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>The time-out for name resolution. A resolver waits 5 s for each dead name server before it asks the next.</summary>
    public TimeSpan ResolveTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <param name="host">The other side.</param>
    /// <param name="deadline">Cancels the attempt. Its timer restarts when the name is resolved.</param>
    public async ValueTask<Stream> OpenAsync(DnsEndPoint host, CancellationTokenSource deadline)
    {
        IPAddress[] addresses;
        deadline.CancelAfter(Timeout.InfiniteTimeSpan);
        try
        {
            addresses = await Resolve(host.Host, deadline.Token).WaitAsync(ResolveTimeout, deadline.Token).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"no name server has answered for {host.Host} within {ResolveTimeout.TotalSeconds:0.#} s.");
        }
        catch (SocketException unknown)
        {
            throw new HttpRequestException(
                HttpRequestError.NameResolutionError, $"the name {host.Host} cannot be resolved: {unknown.Message}");
        }
        finally
        {
            deadline.CancelAfter(timeout);
        }

        return await HappyEyeballs.ConnectAsync(addresses, host.Port, deadline.Token).ConfigureAwait(false);
    }
}
