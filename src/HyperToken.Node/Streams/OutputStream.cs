namespace HyperToken.Node.Streams;

/// <summary>Standard output or standard error. It remembers a failure instead of throwing it at the code that happens to write.</summary>
/// <param name="write">Writes some of the bytes and returns their number, which is 0 if the reader has gone.</param>
internal sealed class OutputStream(Func<ReadOnlySpan<byte>, int> write) : OneWayStream
{
    /// <summary>Long texts go out in parts, so that <see cref="Written"/> tells a slow reader from one that hangs.</summary>
    private const int MaxPart = 4096;

    private long _written;
    private bool _isInLine;
    private bool _isLineCut;

    public override bool CanWrite => true;

    /// <summary>The number of bytes written so far.</summary>
    public long Written => Interlocked.Read(ref _written);

    /// <summary>Why the latest write that failed did so; null if none has failed.</summary>
    public string? Failure { get; private set; }

    public override void Write(byte[] buffer, int offset, int count) => TryWrite(buffer.AsSpan(offset, count));

    /// <summary>Writes bytes, and returns false after a <see cref="Failure"/>. A reader that has gone is none: it wants no more.</summary>
    public bool TryWrite(ReadOnlySpan<byte> bytes)
    {
        try
        {
            // A line that a full disk has cut must not spoil the next one.
            if (_isLineCut)
                WriteAll("\n"u8);

            _isLineCut = false;
            WriteAll(bytes);
            return true;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            (Failure, _isLineCut) = (unwritable.Message.TrimEnd('.'), _isInLine);
            return false;
        }
    }

    private void WriteAll(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty && write(bytes[..Math.Min(bytes.Length, MaxPart)]) is > 0 and var count)
        {
            Interlocked.Add(ref _written, count);
            _isInLine = bytes[count - 1] != '\n';
            bytes = bytes[count..];
        }
    }
}
