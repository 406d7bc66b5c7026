using System.IO.Pipelines;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Buffers between TLS and the socket of a direct link (see <see cref="DirectLinks"/>), so that a whole batch takes one system call.
/// Unbuffered TLS makes one call for each 16 KiB record, and each call wakes the receiver. Writes are sent at the next flush.
/// </summary>
internal sealed class BufferedConnection(Stream connection) : Stream
{
    private const int BufferBytes = 128 << 10;

    /// <summary>Buffers reads. A <see cref="BufferedStream"/> would wait for more bytes instead of returning those it has.</summary>
    private readonly Stream _input = PipeReader.Create(connection, new StreamPipeReaderOptions(bufferSize: BufferBytes)).AsStream();

    private readonly BufferedStream _output = new(connection, BufferBytes);

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _input.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _output.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);

    public override void Flush() => _output.Flush();

    public override int Read(byte[] buffer, int offset, int count) => _input.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => _output.Write(buffer, offset, count);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Discards unflushed data, because disposing the buffer would block until the other side reads it.</summary>
    protected override void Dispose(bool disposing)
    {
        connection.Dispose();
        base.Dispose(disposing);
    }
}
