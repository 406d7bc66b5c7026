using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace HyperToken.Benchmarks.Shell;

/// <summary>A TCP proxy on loopback that adds a round trip, and does not limit the rate.</summary>
internal sealed class DelayingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TimeSpan _delay;

    public DelayingProxy(int targetPort, TimeSpan roundTrip)
    {
        _delay = roundTrip / 2;
        _listener.Start();
        _ = AcceptAsync(targetPort);
    }

    public string Address => $"{_listener.LocalEndpoint}";

    public void Dispose() => _listener.Dispose();

    /// <summary>Fails when the proxy is disposed.</summary>
    private async Task AcceptAsync(int targetPort)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(), targetPort);
    }

    private async Task ServeAsync(TcpClient accepted, int targetPort)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, targetPort);
        await Task.WhenAny(CarryAsync(client.GetStream(), server.GetStream()), CarryAsync(server.GetStream(), client.GetStream()));
    }

    private async Task CarryAsync(Stream from, Stream to)
    {
        var inFlight = Channel.CreateBounded<(long ReadAt, byte[] Bytes)>(4096);
        await Task.WhenAll(ReadAsync(), WriteAsync());

        async Task ReadAsync()
        {
            try
            {
                var buffer = new byte[1 << 16];
                while (await from.ReadAsync(buffer) is > 0 and var length)
                    await inFlight.Writer.WriteAsync((Stopwatch.GetTimestamp(), buffer[..length]));
            }
            finally
            {
                inFlight.Writer.Complete();
            }
        }

        async Task WriteAsync()
        {
            await foreach (var (readAt, bytes) in inFlight.Reader.ReadAllAsync())
            {
                if (_delay - Stopwatch.GetElapsedTime(readAt) is { Ticks: > 0 } rest)
                    await Task.Delay(rest);

                await to.WriteAsync(bytes);
            }
        }
    }
}
