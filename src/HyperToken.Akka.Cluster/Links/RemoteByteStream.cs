using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Clustering.Links;

/// <summary>
/// A byte stream between two nodes, sent over Akka.Remote as <see cref="Segment"/> messages. Akka.Remote keeps messages in order but may
/// lose some. A lost message ends the stream, and the link is reopened. The receiver acknowledges the bytes that it has read, which applies
/// back-pressure to the writer.
/// </summary>
internal sealed class RemoteByteStream : IByteStream
{
    /// <summary>The maximum number of sent segments that are not yet acknowledged.</summary>
    private const int MaxSegments = 1024;

    private const int AckAfterSegments = MaxSegments / 4;
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);
    private readonly Pipe _in;
    private readonly Pipe _out;
    private readonly int _bufferBytes;
    private readonly Channel<ReadOnlyMemory<byte>> _arrived = Channel.CreateUnbounded<ReadOnlyMemory<byte>>(
        new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _helloReceived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<int?> _directPort = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ended = new();
    private readonly Task _sending;
    private IActorRef _localActor = ActorRefs.Nobody;
    private IActorRef _remoteActor = ActorRefs.Nobody;
    private long _sent;
    private long _received;
    private bool _acceptsBatchedAcks;
    private SegmentLimits _limits = SegmentLimits.Narrow;
    private volatile ReadCredit? _sendWindow;
    private volatile bool _isAborted;

    /// <param name="node">The other side.</param>
    /// <param name="bufferBytes">The approximate buffer size for each direction, and the minimum size of the send window.</param>
    public RemoteByteStream(Address node, int bufferBytes)
    {
        Node = node;
        _bufferBytes = bufferBytes;

        // Run the reader inline on the writing thread: its work costs less than waking another thread.
        var options = new PipeOptions(
            readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline,
            pauseWriterThreshold: bufferBytes, resumeWriterThreshold: bufferBytes / 2, useSynchronizationContext: false);
        _in = new Pipe(options);
        _out = new Pipe(options);
        _sending = SendAsync();
        _ = ConsumeSegmentsAsync();
    }

    public Address Node { get; }

    public string RemoteName => Node.HostPort();

    /// <summary>The transport: Akka.Remote, with TLS if the address begins with <c>akka.ssl.tcp</c> (<c>enable-ssl</c>).</summary>
    public Medium Medium => Medium.AkkaRemote(isSecure: Node.Protocol.Contains(".ssl.", StringComparison.Ordinal));

    /// <summary>Trusts the link like the cluster itself: anybody who can forge a segment can send this node any message anyway.</summary>
    public LinkTrust Trust => LinkTrust.Cluster;

    public PipeReader Input => _in.Reader;

    public PipeWriter Output => _out.Writer;

    /// <summary>Completes when the other side has requested or accepted the link, or the stream is aborted.</summary>
    public Task Opened => _opened.Task;

    /// <summary>Completes when the other peer's hello frame arrives, which brings the link up. It may never complete.</summary>
    public Task HelloReceived => _helloReceived.Task;

    /// <summary>
    /// Completes with the other side's port for <see cref="DirectLinks"/>, or with null if it has none. It may never complete.
    /// </summary>
    public Task<int?> DirectPort => _directPort.Task;

    /// <summary>Cancelled when the stream is aborted.</summary>
    public CancellationToken Ended => _ended.Token;

    public void OnHelloReceived() => _helloReceived.TrySetResult();

    public void OnDirectPort(int? port) => _directPort.TrySetResult(port);

    public void AnnounceDirectPort(int port) => _remoteActor.Tell(new DirectPort(port), _localActor);

    /// <summary>Sets the local actor that carries the messages. The actor stops with the stream.</summary>
    public void Attach(IActorRef localActor)
    {
        _localActor = localActor;
        if (_isAborted)
            localActor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
    }

    /// <summary>Sets the remote actor once it has requested or accepted the link, and starts sending.</summary>
    /// <param name="remoteActor">The actor.</param>
    /// <param name="acceptsBatchedAcks">Whether it understands a <see cref="SegmentAck"/> for several segments.</param>
    /// <param name="limits">The limits that both sides accept.</param>
    public void Open(IActorRef remoteActor, bool acceptsBatchedAcks, SegmentLimits limits)
    {
        _acceptsBatchedAcks = acceptsBatchedAcks;
        _limits = limits;
        _sendWindow ??= new ReadCredit(MaxSegments, Math.Max(_bufferBytes, limits.WindowBytes));
        _remoteActor = remoteActor;
        _opened.TrySetResult();
    }

    public void OnSegment(Segment segment)
    {
        if (segment.Number != _received + 1)
        {
            Abort();
            return;
        }

        _received++;
        _arrived.Writer.TryWrite(segment.Bytes);
    }

    /// <summary>Frees the acknowledged bytes in the send window.</summary>
    public void OnSegmentAck(SegmentAck ack) => _sendWindow?.Release(ack.Bytes, ack.Segments);

    public void SendHeartbeat() => _remoteActor.Tell(new LinkHeartbeat(Volatile.Read(ref _sent)), _localActor);

    /// <summary>Aborts the stream if fewer segments have arrived than the other side has sent.</summary>
    public void CheckForLoss(long sent)
    {
        if (sent > _received)
            Abort();
    }

    /// <summary>Ends the incoming stream gracefully, unless a segment is missing.</summary>
    public void OnEndOfStream(long sent)
    {
        CheckForLoss(sent);
        _arrived.Writer.TryComplete();
    }

    /// <summary>Ends both directions immediately. The reader sees the stream end without a close frame.</summary>
    public void Abort()
    {
        if (_isAborted)
            return;

        _isAborted = true;
        _remoteActor.Tell(Links.AbortLink.Instance, _localActor);
        _opened.TrySetResult();
        _ = _ended.CancelAsync();
        _sendWindow?.Abort();
        _arrived.Writer.TryComplete();
        _out.Reader.CancelPendingRead();
        _localActor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
    }

    public void ReleaseConnection() => _ = FlushAndAbortAsync();

    /// <summary>Closes a stream that no link uses yet.</summary>
    public void Close(LinkCloseReason reason)
    {
        Input.Complete();
        Output.Complete();
        ReleaseConnection();
    }

    private async Task FlushAndAbortAsync()
    {
        await Task.WhenAny(_sending, Task.Delay(FlushTimeout)).ConfigureAwait(false);
        Abort();
    }

    private async Task SendAsync()
    {
        await _opened.Task.ConfigureAwait(false);
        var isLast = false;
        while (!isLast && !_isAborted)
        {
            var read = await _out.Reader.ReadAsync().ConfigureAwait(false);
            isLast = read.IsCompleted;
            await SendAsync(read.Buffer).ConfigureAwait(false);
            _out.Reader.AdvanceTo(read.Buffer.End);
        }

        if (!_isAborted)
            _remoteActor.Tell(new Links.EndOfStream(_sent), _localActor);

        await _out.Reader.CompleteAsync().ConfigureAwait(false);
    }

    private async Task SendAsync(ReadOnlySequence<byte> rest)
    {
        while (!rest.IsEmpty && !_isAborted)
        {
            var piece = rest.Slice(0, Math.Min(_limits.SegmentBytes, rest.Length));
            await _sendWindow!.AcquireAsync((int)piece.Length).ConfigureAwait(false);
            if (!_isAborted)
                _remoteActor.Tell(Segment.Of(_sent + 1, piece), ActorRefs.NoSender);

            // Count the segment only after sending it, so that a heartbeat never reports a segment that follows the heartbeat.
            Volatile.Write(ref _sent, _sent + 1);
            rest = rest.Slice(piece.Length);
        }
    }

    private async Task ConsumeSegmentsAsync()
    {
        var pendingAck = new SegmentAck(0, 0);
        await foreach (var bytes in _arrived.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            // WriteAsync would spread the segment over twenty small buffers.
            bytes.CopyTo(_in.Writer.GetMemory(bytes.Length));
            _in.Writer.Advance(bytes.Length);
            var written = await _in.Writer.FlushAsync().ConfigureAwait(false);
            if (written.IsCompleted)
                break;

            pendingAck = new SegmentAck(pendingAck.Bytes + bytes.Length, pendingAck.Segments + 1);
            if (_acceptsBatchedAcks && pendingAck.Bytes < _limits.AckAfterBytes && pendingAck.Segments < AckAfterSegments)
                continue;

            _remoteActor.Tell(pendingAck, ActorRefs.NoSender);
            pendingAck = new SegmentAck(0, 0);
        }

        await _in.Writer.CompleteAsync().ConfigureAwait(false);
    }
}
