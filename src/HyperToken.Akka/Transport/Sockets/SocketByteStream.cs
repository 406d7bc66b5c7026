using System.IO.Pipelines;
using System.Net;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport.Sockets;

/// <summary>
/// Moves bytes between a connection and a link. A bounded pipe for each direction makes a fast writer wait for a slow reader. The stream
/// ends when both directions have ended. After <see cref="ReleaseConnection"/> it sends what was written, for a few seconds at most, and
/// then ends.
/// </summary>
internal abstract class SocketByteStream : IByteStream
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly Pipe _in;
    private readonly Pipe _out;
    private readonly int _pieceBytes;
    private readonly CancellationTokenSource _stop = new();
    private long _received;
    private volatile bool _isReleaseRequested;
    private volatile bool _hasSendingEnded;

    /// <param name="remoteName">A name for the other side, for actors and logs.</param>
    /// <param name="bufferBytes">The approximate buffer size for each direction.</param>
    /// <param name="pieceBytes">The approximate size of one send or receive.</param>
    protected SocketByteStream(string remoteName, int bufferBytes, int pieceBytes)
    {
        RemoteName = remoteName;
        _pieceBytes = pieceBytes;
        RemoteEndPoint = IPEndPoint.TryParse(remoteName, out var endPoint) ? endPoint : null;

        // The readers of both pipes run inline: they only hand bytes on, which takes less time than waking another thread.
        var options = new PipeOptions(
            readerScheduler: PipeScheduler.Inline, pauseWriterThreshold: bufferBytes, resumeWriterThreshold: bufferBytes / 2,
            minimumSegmentSize: pieceBytes,
            useSynchronizationContext: false);
        _in = new Pipe(options);
        _out = new Pipe(options);
    }

    public string RemoteName { get; }

    /// <summary>By default the one in <see cref="RemoteName"/>. A dialler that has resolved a name sets it.</summary>
    public IPEndPoint? RemoteEndPoint { get; set; }

    public PipeReader Input => _in.Reader;

    public PipeWriter Output => _out.Writer;

    /// <summary>Completes when the stream has closed its connection.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    protected long Received => Volatile.Read(ref _received);

    public void ReleaseConnection()
    {
        _isReleaseRequested = true;
        _stop.CancelAfter(_hasSendingEnded ? TimeSpan.Zero : FlushTimeout);
    }

    /// <summary>Closes a stream that no link uses yet.</summary>
    public void Close(LinkCloseReason reason)
    {
        Input.Complete();
        Output.Complete();
        ReleaseConnection();
    }

    /// <summary>Ends both directions immediately. The reader sees the stream end without a close frame.</summary>
    public void Abort() => _stop.CancelAfter(TimeSpan.Zero);

    /// <summary>Starts sending and receiving. Each subclass calls it at the end of its constructor.</summary>
    protected void Start() => Ended = RunAsync();

    /// <summary>Returns the number of bytes received, or null at the end of the stream.</summary>
    protected abstract ValueTask<int?> ReceiveAsync(Memory<byte> buffer, CancellationToken stop);

    protected abstract ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken stop);

    /// <summary>Flushes the connection's buffer. Called when no more data is pending.</summary>
    protected virtual Task FlushAsync(CancellationToken stop) => Task.CompletedTask;

    /// <summary>Signals that nothing more will be sent.</summary>
    protected virtual Task EndSendingAsync(CancellationToken stop) => Task.CompletedTask;

    /// <summary>Closes the connection, after both directions have ended.</summary>
    protected abstract void DisposeConnection();

    /// <summary>Whether an exception only means that the connection has ended.</summary>
    protected virtual bool IsConnectionLost(Exception failure) =>
        failure is OperationCanceledException or IOException or InvalidOperationException;

    private async Task RunAsync()
    {
        // The constructor must return before the connection is used.
        await Task.Yield();
        var receiving = ReceiveAllAsync();
        try
        {
            await SendAllAsync().ConfigureAwait(false);
            _hasSendingEnded = true;
            if (_isReleaseRequested)
                await _stop.CancelAsync().ConfigureAwait(false);
        }
        finally
        {
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            DisposeConnection();
        }
    }

    private async Task ReceiveAllAsync()
    {
        try
        {
            // Ask for at least half a piece, because a smaller remainder of the pipe's segment is not worth a read.
            while (await ReceiveAsync(_in.Writer.GetMemory(_pieceBytes / 2), _stop.Token).ConfigureAwait(false) is { } count)
            {
                Volatile.Write(ref _received, _received + count);
                _in.Writer.Advance(count);
                var flushed = await _in.Writer.FlushAsync(_stop.Token).ConfigureAwait(false);
                if (flushed.IsCompleted)
                    break;
            }
        }
        catch (Exception lost) when (IsConnectionLost(lost))
        {
            // The reader notices: its stream ends without a close frame.
        }
        finally
        {
            await _in.Writer.CompleteAsync().ConfigureAwait(false);
        }
    }

    private async Task SendAllAsync()
    {
        try
        {
            var isLast = false;
            while (!isLast)
            {
                var read = await _out.Reader.ReadAsync(_stop.Token).ConfigureAwait(false);
                isLast = read.IsCompleted;
                foreach (var piece in read.Buffer)
                    await SendAsync(piece, _stop.Token).ConfigureAwait(false);

                await FlushAsync(_stop.Token).ConfigureAwait(false);
                _out.Reader.AdvanceTo(read.Buffer.End);
            }

            await EndSendingAsync(_stop.Token).ConfigureAwait(false);
        }
        catch (Exception lost) when (IsConnectionLost(lost))
        {
            // The writer notices at its next flush.
        }
        finally
        {
            await _out.Reader.CompleteAsync().ConfigureAwait(false);
        }
    }
}
