using System.Net;
using System.Net.Sockets;
using System.Text;

namespace HyperToken.Benchmarks.Crowded;

/// <summary>Relay clients that only receive. They do not parse messages, so that many can run on the same machine as the relay.</summary>
internal sealed class ClientCrowd(IPEndPoint relay)
{
    /// <summary>By default, a relay accepts 1,000 clients from one address.</summary>
    private const int ClientsPerAddress = 900;

    private readonly List<Socket> _sockets = [];
    private readonly List<Task> _reading = [];
    private long _bytes;

    /// <summary>The total number of bytes that the clients have received.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Connects clients, all at once.</summary>
    public async Task JoinAsync(int clients)
    {
        var joining = Enumerable.Range(0, clients).Select(number => ConnectAsync(number / ClientsPerAddress)).ToList();
        foreach (var socket in await Task.WhenAll(joining))
        {
            _sockets.Add(socket);
            _reading.Add(ReadAsync(socket));
        }
    }

    /// <summary>Disconnects all clients at once.</summary>
    public async Task LeaveAsync()
    {
        _sockets.ForEach(socket => socket.Dispose());
        await Task.WhenAll(_reading);
        _sockets.Clear();
        _reading.Clear();
    }

    private async Task<Socket> ConnectAsync(int address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(new IPAddress([127, 0, 1, (byte)(1 + address)]), 0));
        await socket.ConnectAsync(relay);
        await socket.SendAsync(Encoding.ASCII.GetBytes(
            $"GET / HTTP/1.1\r\nHost: {relay}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: "
            + "13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"));
        return socket;
    }

    private async Task ReadAsync(Socket socket)
    {
        var buffer = new byte[8 << 10];
        try
        {
            while (await socket.ReceiveAsync(buffer) is > 0 and var length)
                Interlocked.Add(ref _bytes, length);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The client has left.
        }
    }
}
