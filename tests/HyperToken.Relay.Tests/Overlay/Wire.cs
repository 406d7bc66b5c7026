using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>
/// A proxy for a listener that records traffic and can change it. It can also be cut like a cable: open connections then go silent
/// without closing. New connections work.
/// </summary>
internal sealed class Wire : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IPEndPoint _to;
    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentBag<Task> _running = [];
    private CancellationTokenSource _cut = new();
    private Func<byte[], byte[]>? _changeOnce;
    private volatile TaskCompletionSource? _stall;

    public Wire(IPEndPoint to)
    {
        _to = to;
        _listener.Start();
        _running.Add(AcceptAsync());
    }

    public string Address => $"ws://{_listener.LocalEndpoint}";

    /// <summary>Whether it closes connections that begin with TLS, as a proxy for HTTP does.</summary>
    public bool RefusesTls { get; init; }

    /// <summary>Changes everything that passes.</summary>
    public Func<byte[], byte[]> Change { get; init; } = bytes => bytes;

    public ConcurrentQueue<byte[]> ToListener { get; } = [];

    public ConcurrentQueue<byte[]> FromListener { get; } = [];

    /// <summary>Whether a text has passed in either direction.</summary>
    public bool HasSeen(string text) => ((IEnumerable<byte[]>[])[ToListener, FromListener])
        .Any(pieces => pieces.SelectMany(piece => piece).ToArray().AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    /// <summary>Changes the next bytes for the listener.</summary>
    public void ChangeOnce(Func<byte[], byte[]> change) => _changeOnce = change;

    /// <summary>Holds back all bytes until <see cref="Resume"/>.</summary>
    public void Stall() => _stall = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Resume() => _stall?.SetResult();

    public void Cut() => Interlocked.Exchange(ref _cut, new CancellationTokenSource()).Cancel();

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        _listener.Stop();
        while (_running.TryTake(out var running))
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CopyAsync(
        Stream from, Stream to, ConcurrentQueue<byte[]> record, Func<byte[], byte[]> change, CancellationToken stop)
    {
        var buffer = new byte[64 << 10];
        while (await from.ReadAsync(buffer, stop) is > 0 and var count)
        {
            if (_stall is { } stall)
                await stall.Task.WaitAsync(stop);

            record.Enqueue(buffer[..count]);
            await to.WriteAsync(change(buffer[..count]), stop);
        }
    }

    private async Task AcceptAsync()
    {
        while (true)
            _running.Add(CarryAsync(await _listener.AcceptTcpClientAsync(_end.Token), _cut.Token));
    }

    private async Task CarryAsync(TcpClient near, CancellationToken cut)
    {
        using var far = new TcpClient();
        using (near)
        using (var stop = CancellationTokenSource.CreateLinkedTokenSource(cut, _end.Token))
        {
            var first = new byte[1];
            if (RefusesTls && await near.Client.ReceiveAsync(first, SocketFlags.Peek, _end.Token) == 1 && first is [22])
                return;

            await far.ConnectAsync(_to, _end.Token);
            await Task.WhenAny(
                CopyAsync(
                    near.GetStream(),
                    far.GetStream(),
                    ToListener,
                    bytes => Interlocked.Exchange(ref _changeOnce, null)?.Invoke(bytes) ?? Change(bytes),
                    stop.Token),
                CopyAsync(far.GetStream(), near.GetStream(), FromListener, Change, stop.Token));
            if (cut.IsCancellationRequested)
                await Task.Delay(Timeout.Infinite, _end.Token);
        }
    }
}
