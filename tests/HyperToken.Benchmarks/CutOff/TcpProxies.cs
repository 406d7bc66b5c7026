using System.Net;
using System.Net.Sockets;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>The two ports of a node.</summary>
/// <param name="Inside">The port at which the node listens.</param>
/// <param name="Outside">The port to which other nodes connect.</param>
internal readonly record struct NodePorts(int Inside, int Outside)
{
    /// <summary>Returns the ports of a node without a proxy. The node needs to know its port before it starts listening.</summary>
    public static NodePorts Direct()
    {
        using var free = new TcpListener(IPAddress.Loopback, 0);
        free.Start();
        var port = PortOf(free);
        return new NodePorts(port, port);
    }

    public static int PortOf(TcpListener listener) => ((IPEndPoint)listener.LocalEndpoint).Port;
}

/// <summary>
/// TCP proxies between the nodes of one network. Nodes reach each other only through these proxies. One node can be cut off: no bytes pass
/// in either direction and neither side is notified, as when a cable is pulled.
/// </summary>
internal sealed class TcpProxies : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly List<TcpListener> _listeners = [];
    private volatile bool _areNewConnectionsCuttable;

    /// <summary>All traffic to and from the cut-off node awaits this task. Its result is whether the connection survives.</summary>
    private volatile Task<bool> _gate = Task.FromResult(true);

    /// <summary>Adds a proxy for another node.</summary>
    public NodePorts Add()
    {
        var listener = Listen(0);
        var ports = NodePorts.Direct() with { Outside = NodePorts.PortOf(listener) };
        _ = AcceptAsync(listener, new IPEndPoint(IPAddress.Loopback, ports.Inside));
        return ports;
    }

    /// <summary>Adds a proxy at the same port of 127.0.0.1 for a node that listens at another loopback address.</summary>
    public void Add(IPEndPoint inside) => _ = AcceptAsync(Listen(inside.Port), inside);

    /// <summary>
    /// Attributes all later connections to the node that will be cut off. A proxy cannot see which node opened a connection, so the other
    /// nodes must already be connected to each other, and this node must start last.
    /// </summary>
    public void MakeNewConnectionsCuttable() => _areNewConnectionsCuttable = true;

    /// <summary>Cuts the node off.</summary>
    /// <returns>
    /// An action that heals the partition. With true, connections resume and deliver their buffered data immediately, which is faster than
    /// on a real network, where TCP backs off. With false, every connection that was used during the partition is reset.
    /// </returns>
    public Action<bool> Cut()
    {
        var cut = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _gate = cut.Task;
        return keepsConnections =>
        {
            _gate = Task.FromResult(true);
            cut.SetResult(keepsConnections);
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        _listeners.ForEach(listener => listener.Dispose());
    }

    private TcpListener Listen(int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        _listeners.Add(listener);
        return listener;
    }

    private async Task AcceptAsync(TcpListener listener, IPEndPoint inside)
    {
        while (true)
            _ = ProxyAsync(await listener.AcceptSocketAsync(_end.Token), inside);
    }

    private async Task ProxyAsync(Socket accepted, IPEndPoint inside)
    {
        var isCuttable = _areNewConnectionsCuttable;
        using var near = new NetworkStream(accepted, ownsSocket: true);
        using var client = new TcpClient { NoDelay = accepted.NoDelay = true };
        if (isCuttable)
            await _gate.WaitAsync(_end.Token);

        await client.ConnectAsync(inside, _end.Token);
        var far = client.GetStream();
        await Task.WhenAll(ForwardAsync(near, far, isCuttable), ForwardAsync(far, near, isCuttable));
    }

    private async Task ForwardAsync(NetworkStream from, NetworkStream to, bool isCuttable)
    {
        var buffer = new byte[16 * 1024];
        try
        {
            int count;
            do
            {
                count = await from.ReadAsync(buffer, _end.Token);
                if (isCuttable && !await _gate.WaitAsync(_end.Token))
                    throw new IOException("The connection did not survive the cut.");

                await to.WriteAsync(buffer.AsMemory(0, count), _end.Token);
            }
            while (count > 0);
            to.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception broken) when (broken is IOException or SocketException or ObjectDisposedException)
        {
            // The other side must not see the failure before the partition heals.
            if (isCuttable)
                await _gate.WaitAsync(_end.Token);

            from.Close();
            to.Close();
        }
    }
}
