namespace HyperToken.Node.Streams;

/// <summary>
/// Standard input when it is a pipe. On shutdown, this stream drains the pipe and closes it. The writer then gets an error for its next
/// line, instead of filling a pipe that has no reader.
/// </summary>
internal sealed class InputPipe(FileDescriptor pipe, CancellationToken stop) : OneWayStream
{
    /// <summary>Limits how much is drained from a writer that never pauses. A pipe usually holds 64 KiB.</summary>
    private const int MaxDrainBytes = 1 << 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private MemoryStream? _drained;
    private bool _hasWriterEnded;

    public override bool CanRead => true;

    /// <summary>Opens standard input; null if it is a file or a terminal, and on Windows.</summary>
    public static InputPipe? Open(CancellationToken stop) =>
        OperatingSystem.IsWindows() || !Console.IsInputRedirected || FileDescriptor.Input.IsFile
            ? null
            : new InputPipe(FileDescriptor.Input, stop);

    /// <exception cref="OperationCanceledException">
    /// The pipe is drained, but the writer had not finished, so its last line may be truncated.
    /// </exception>
    /// <exception cref="IOException">The pipe cannot be read, or was closed at the drain limit and may have held more.</exception>
    public override int Read(byte[] buffer, int offset, int count)
    {
        while (!stop.IsCancellationRequested)
        {
            if (pipe.WaitToRead(PollInterval))
                return pipe.Read(buffer.AsSpan(offset, count));
        }

        _drained ??= DrainAndClose();
        var read = _drained.Read(buffer, offset, count);
        if (read > 0 || _hasWriterEnded)
            return read;

        throw _drained.Length < MaxDrainBytes
            ? new OperationCanceledException(stop)
            : new IOException("the peer has stopped, and the rest was not broadcast.");
    }

    private MemoryStream DrainAndClose()
    {
        // Data that arrives between the last poll and the close is lost. To keep that interval short, close the duplicates first.
        using var devNull = File.OpenHandle("/dev/null");
        foreach (var copy in pipe.FindDuplicates())
            copy.ReplaceWith(devNull);

        var drained = new byte[MaxDrainBytes];
        var length = 0;

        // One read is not enough: a blocked writer refills the pipe immediately.
        while (length < drained.Length && !_hasWriterEnded && pipe.WaitToRead(TimeSpan.Zero))
        {
            var count = pipe.Read(drained.AsSpan(length));
            length += count;
            _hasWriterEnded = count == 0;
        }

        pipe.ReplaceWith(devNull);
        return new MemoryStream(drained, 0, length);
    }
}
