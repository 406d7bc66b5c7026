namespace HyperToken.Node.Streams;

/// <summary>Standard output or standard error. Records a write failure instead of throwing it to an arbitrary caller.</summary>
/// <param name="write">Writes some of the bytes and returns their number, which is 0 if the reader has closed its end.</param>
internal sealed class OutputStream(Func<ReadOnlySpan<byte>, int> write) : OneWayStream
{
    /// <summary>
    /// Long texts are written in chunks, so that <see cref="BytesWritten"/> distinguishes a slow reader from a stalled one.
    /// </summary>
    private const int MaxChunkBytes = 4096;

    private long _bytesWritten;
    private bool _isMidLine;
    private bool _isLineTruncated;

    public override bool CanWrite => true;

    public long BytesWritten => Interlocked.Read(ref _bytesWritten);

    /// <summary>The reason for the most recent write failure; null if no write has failed.</summary>
    public string? Failure { get; private set; }

    public override void Write(byte[] buffer, int offset, int count) => TryWrite(buffer.AsSpan(offset, count));

    /// <summary>Writes bytes, and returns false on a <see cref="Failure"/>. A pipe that the reader has closed is not a failure.</summary>
    public bool TryWrite(ReadOnlySpan<byte> bytes)
    {
        try
        {
            // Terminate a line that a full disk truncated, so that it does not corrupt the next line.
            if (_isLineTruncated)
                WriteAll("\n"u8);

            _isLineTruncated = false;
            WriteAll(bytes);
            return true;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            Failure = unwritable.Message.TrimEnd('.');
            _isLineTruncated = _isMidLine;
            return false;
        }
    }

    private void WriteAll(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty && write(bytes[..Math.Min(bytes.Length, MaxChunkBytes)]) is > 0 and var count)
        {
            Interlocked.Add(ref _bytesWritten, count);
            _isMidLine = bytes[count - 1] != '\n';
            bytes = bytes[count..];
        }
    }
}
