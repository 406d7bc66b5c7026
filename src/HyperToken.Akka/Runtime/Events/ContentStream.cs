namespace HyperToken.Runtime;

/// <summary>Reads a large message in order while it arrives. Each subscriber has a stream of its own.</summary>
internal sealed class ContentStream(ArrivingContent content) : Stream
{
    private int _position;
    private ReadOnlyMemory<byte> _next;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_next.IsEmpty && !buffer.IsEmpty)
            _next = await content.ReadAsync(_position, cancellationToken).ConfigureAwait(false);

        var count = Math.Min(buffer.Length, _next.Length);
        _next[..count].CopyTo(buffer);
        _next = _next[count..];
        _position += count;
        return count;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
