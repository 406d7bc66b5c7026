using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Accepts the connections for <see cref="DirectLinks"/>. It listens on Akka.Remote's interface only, because that is where members reach
/// this node.
/// </summary>
internal sealed class DirectListener(Socket socket, ILoggingAdapter log) : IDisposable
{
    private const int MaxHandshakes = 64;
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromSeconds(1);

    public IPEndPoint Endpoint { get; } = (IPEndPoint)socket.LocalEndPoint!;

    /// <exception cref="SocketException">The port is in use, or the interface cannot be found.</exception>
    public static async Task<DirectListener> OpenAsync(ActorSystem system, int port, ILoggingAdapter log)
    {
        var address = await InterfaceOfAsync(system.Settings.Config, ((ExtendedActorSystem)system).Provider.DefaultAddress)
            .ConfigureAwait(false);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;

            socket.Bind(new IPEndPoint(address, port));
            socket.Listen();
            return new DirectListener(socket, log);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Accepts connections until disposed. While too many handshakes are running, new connections wait in the socket's backlog.
    /// </summary>
    public async Task RunAsync(Func<Stream, string, Task> handshake)
    {
        var handshakeSlots = new SemaphoreSlim(MaxHandshakes);
        while (true)
        {
            await handshakeSlots.WaitAsync().ConfigureAwait(false);
            try
            {
                _ = HandshakeAsync(await socket.AcceptAsync().ConfigureAwait(false));
            }
            catch (Exception closed)
                when (closed is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return;
            }
            catch (SocketException failure)
            {
                log.Debug("The port for direct links cannot accept a connection: {Cause}", failure.Message);
                handshakeSlots.Release();
                await Task.Delay(AcceptRetryDelay).ConfigureAwait(false);
            }
        }

        async Task HandshakeAsync(Socket connection)
        {
            try
            {
                connection.NoDelay = true;
                await handshake(new NetworkStream(connection, ownsSocket: true), $"{connection.RemoteEndPoint}").ConfigureAwait(false);
            }
            catch (Exception lost) when (lost is SocketException or IOException)
            {
                connection.Dispose();
            }
            finally
            {
                handshakeSlots.Release();
            }
        }
    }

    public void Dispose() => socket.Dispose();

    /// <summary>
    /// Returns the interface to listen on. DotNetty listens on its <c>hostname</c>, or on all interfaces if that is empty. The interface of
    /// any other transport is unknown, so the port then opens only on the host in the node's address.
    /// </summary>
    /// <exception cref="SocketException">The interface cannot be found.</exception>
    public static async Task<IPAddress> InterfaceOfAsync(Config config, Address self)
    {
        if (DotNettySettings.Of(config, self) is { } remote)
        {
            var family = remote.GetBoolean("dns-use-ipv6") ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
            return remote.GetString("hostname") is { Length: > 0 } host
                ? await FindAsync(host, family).ConfigureAwait(false)
                : IPAddress.Any;
        }

        var own = self.Host is { Length: > 0 }
            ? await FindAsync(self.Host, AddressFamily.Unspecified).ConfigureAwait(false)
            : IPAddress.Any;
        return own.Equals(IPAddress.Any) || own.Equals(IPAddress.IPv6Any)
            ? throw new SocketException((int)SocketError.AddressNotAvailable, $"The node's address {self} names no single interface.")
            : own;
    }

    /// <summary>Resolves a host name as Akka.Remote does: to its first address, preferring those that are not link-local.</summary>
    private static async Task<IPAddress> FindAsync(string host, AddressFamily family)
    {
        if (IPAddress.TryParse(host, out var address))
            return address;

        var addresses = await Dns.GetHostAddressesAsync(host, family).ConfigureAwait(false);
        return addresses.OrderBy(each => each.IsIPv6LinkLocal || each.GetAddressBytes() is [169, 254, _, _]).FirstOrDefault()
            ?? throw new SocketException((int)SocketError.HostNotFound);
    }
}
