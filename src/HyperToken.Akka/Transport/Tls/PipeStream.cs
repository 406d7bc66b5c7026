using System.IO.Pipelines;

namespace HyperToken.Transport.Tls;

/// <summary>
/// Combines two pipes into the duplex stream that <see cref="System.Net.Security.SslStream"/> requires. Writes are sent at the next flush,
/// so that the TLS records of a batch share a message of Akka.Remote, or a system call.
/// </summary>
/// <param name="input">The bytes from the other side.</param>
/// <param name="output">The bytes for the other side.</param>
/// <param name="close">Called once, when the stream is disposed; null if the owner of the pipes closes them.</param>
internal sealed class PipeStream(PipeReader input, PipeWriter output, Action? close) : Stream
{
    private readonly Stream _input = input.AsStream(leaveOpen: true);
    private readonly PipeWriter _writer = output;
    private readonly Stream _output = output.AsStream(leaveOpen: true);
    private Action? _close = close;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _input.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);

    public override void Flush() => _output.Flush();

    public override int Read(byte[] buffer, int offset, int count) => _input.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        // Asking for the whole length keeps the bytes in one buffer of the pipe.
        buffer.CopyTo(_writer.GetSpan(buffer.Length));
        _writer.Advance(buffer.Length);
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Interlocked.Exchange(ref _close, null)?.Invoke();
        base.Dispose(disposing);
    }
}
