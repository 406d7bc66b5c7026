namespace HyperToken.Node.Streams;

/// <summary>
/// Standard input when it is a pipe. On shutdown, this stream drains the pipe and closes it. The writer then gets an error for its next
/// line, instead of filling a pipe that has no reader.
/// </summary>
internal sealed class InputPipe(Descriptor pipe, CancellationToken stop) : OneWayStream
{
    /// <summary>Limits how much is drained from a writer that never pauses. A pipe usually holds 64 KiB.</summary>
    private const int MaxRestBytes = 1 << 20;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);
    private MemoryStream? _rest;
    private bool _hasWriterEnded;

    public override bool CanRead => true;

    /// <summary>Opens standard input; null if it is a file or a terminal, and on Windows.</summary>
    public static InputPipe? Open(CancellationToken stop) =>
        OperatingSystem.IsWindows() || !Console.IsInputRedirected || Descriptor.Input.IsFile ? null : new InputPipe(Descriptor.Input, stop);

    /// <exception cref="OperationCanceledException">The pipe is drained, but the writer had not finished, so its last line may be truncated.</exception>
    /// <exception cref="IOException">The pipe cannot be read, or was not empty when it was closed.</exception>
    public override int Read(byte[] buffer, int offset, int count)
    {
        while (!stop.IsCancellationRequested)
        {
            if (pipe.WaitToRead(LookEvery))
                return pipe.Read(buffer.AsSpan(offset, count));
        }

        _rest ??= TakeRestAndClose();
        var read = _rest.Read(buffer, offset, count);
        if (read > 0 || _hasWriterEnded)
            return read;

        throw _rest.Length < MaxRestBytes ? new OperationCanceledException(stop) : new IOException("the peer has stopped, and the rest was not broadcast.");
    }

    private MemoryStream TakeRestAndClose()
    {
        // Prepare everything first: data that arrives between the last poll and the close is lost, and no system call does both.
        using var nothing = File.OpenHandle("/dev/null");
        foreach (var copy in pipe.Copies())
            copy.ReplaceBy(nothing);

        var rest = new byte[MaxRestBytes];
        var length = 0;

        // One read is not enough: a blocked writer refills the pipe immediately.
        while (length < rest.Length && !_hasWriterEnded && pipe.WaitToRead(TimeSpan.Zero))
        {
            var count = pipe.Read(rest.AsSpan(length));
            length += count;
            _hasWriterEnded = count == 0;
        }

        pipe.ReplaceBy(nothing);
        return new MemoryStream(rest, 0, length);
    }
}
