using System.IO.Pipelines;
using System.Net.WebSockets;
using HyperToken.Links.Channels;

namespace HyperToken.Links.Sockets;

/// <summary>
/// Makes a byte stream of a WebSocket: the contents of its binary messages, one after the other. A bounded pipe for each direction makes a fast
/// writer wait for a slow reader. The channel ends when both directions have ended. After <see cref="Finish"/> it sends what was written, for a
/// few seconds at most, and then ends.
/// </summary>
internal sealed class WebSocketChannel : IByteChannel
{
    private const int ReadBytes = 4096;
    private static readonly TimeSpan LastSends = TimeSpan.FromSeconds(2);

    private readonly WebSocket _socket;
    private readonly Pipe _in;
    private readonly Pipe _out;
    private readonly CancellationTokenSource _stop = new();
    private volatile bool _isFinished;
    private volatile bool _isSent;

    /// <param name="socket">An open socket. The channel owns it from now on.</param>
    /// <param name="remoteName">A name for the other side, for actors and logs.</param>
    /// <param name="bytes">About how many bytes may wait in either direction.</param>
    public WebSocketChannel(WebSocket socket, string remoteName, int bytes)
    {
        _socket = socket;
        RemoteName = remoteName;

        // Either reader only hands bytes on, which takes less time than waking another thread.
        var options = new PipeOptions(
            readerScheduler: PipeScheduler.Inline, pauseWriterThreshold: bytes, resumeWriterThreshold: bytes / 2, useSynchronizationContext: false);
        (_in, _out) = (new Pipe(options), new Pipe(options));
        Ended = RunAsync();
    }

    public string RemoteName { get; }

    public PipeReader Input => _in.Reader;

    public PipeWriter Output => _out.Writer;

    /// <summary>Ends when the channel has closed its socket.</summary>
    public Task Ended { get; }

    public void Finish()
    {
        _isFinished = true;
        _stop.CancelAfter(_isSent ? TimeSpan.Zero : LastSends);
    }

    /// <summary>Closes a channel that no link uses yet.</summary>
    public void Close(LinkCloseReason reason)
    {
        Input.Complete();
        Output.Complete();
        Finish();
    }

    private async Task RunAsync()
    {
        // The constructor must return before the socket is used.
        await Task.Yield();
        var receiving = ReceiveAsync();
        try
        {
            await SendAsync().ConfigureAwait(false);
            _isSent = true;
            if (_isFinished)
                await _stop.CancelAsync().ConfigureAwait(false);
        }
        finally
        {
            await receiving.ConfigureAwait(false);
            _socket.Dispose();
        }
    }

    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
            {
                var received = await _socket.ReceiveAsync(_in.Writer.GetMemory(ReadBytes), _stop.Token).ConfigureAwait(false);
                if (received.MessageType != WebSocketMessageType.Binary)
                    break;

                _in.Writer.Advance(received.Count);
                var flushed = await _in.Writer.FlushAsync(_stop.Token).ConfigureAwait(false);
                if (flushed.IsCompleted)
                    break;
            }
        }
        catch (Exception lost) when (lost is WebSocketException or OperationCanceledException or ObjectDisposedException or IOException)
        {
            // The reader notices: its stream ends without a last word.
        }
        finally
        {
            await _in.Writer.CompleteAsync().ConfigureAwait(false);
        }
    }

    private async Task SendAsync()
    {
        try
        {
            var isLast = false;
            while (!isLast)
            {
                var read = await _out.Reader.ReadAsync(_stop.Token).ConfigureAwait(false);
                isLast = read.IsCompleted;
                foreach (var piece in read.Buffer)
                    await _socket.SendAsync(piece, WebSocketMessageType.Binary, endOfMessage: true, _stop.Token).ConfigureAwait(false);

                _out.Reader.AdvanceTo(read.Buffer.End);
            }

            await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, _stop.Token).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is WebSocketException or OperationCanceledException or ObjectDisposedException or IOException or InvalidOperationException)
        {
            // The writer notices at its next flush.
        }
        finally
        {
            await _out.Reader.CompleteAsync().ConfigureAwait(false);
        }
    }
}
