using System.Text;

namespace HyperToken.Node.Streams;

/// <summary>
/// Writes lines on a dedicated thread, so that a slow reader or a full disk never blocks an actor. Lines that exceed the capacity or cannot
/// be written are dropped and counted. A notice replaces them as soon as the output is writable again.
/// </summary>
internal sealed class LineQueue
{
    private const string TooSlow = "the reader is too slow";
    private readonly Queue<Line> _lines = [];
    private readonly OutputStream _output;
    private readonly int _maxBytes;
    private readonly Func<string, string> _formatNotice;
    private long _queuedBytes;
    private long _lost;
    private long _lostSinceNotice;
    private string? _reason;

    /// <summary>
    /// Whether the queue has reached its capacity. It then drops all new lines until it is empty, which produces one notice instead of a
    /// notice after every line.
    /// </summary>
    private bool _isFull;

    /// <param name="output">The stream to write to.</param>
    /// <param name="maxBytes">The capacity in bytes, excluding the line that is being written.</param>
    /// <param name="formatNotice">Formats a notice about dropped lines for this output.</param>
    public LineQueue(OutputStream output, int maxBytes, Func<string, string> formatNotice)
    {
        _output = output;
        _maxBytes = maxBytes;
        _formatNotice = formatNotice;
        new Thread(WriteAll) { IsBackground = true, Name = "output" }.Start();
    }

    public Encoding Encoding { get; init; } = Encoding.UTF8;

    /// <summary>Called with the reason when the queue starts dropping lines. Must not block.</summary>
    public Action<string>? OnDropping { get; init; }

    /// <summary>Queues a line or drops it, and never waits for the output.</summary>
    public void Add(string line)
    {
        var bytes = BytesOf(line);
        lock (_lines)
        {
            _isFull |= _lines.TryPeek(out var current) && _queuedBytes - current.Bytes.Length >= _maxBytes;
            if (_isFull)
                CountDropped(TooSlow);
            else
                Enqueue(new Line(bytes));
        }
    }

    /// <summary>Writes a line regardless of the capacity. The caller awaits each line, which provides back-pressure.</summary>
    /// <returns>Why the line could not be written; null if it was.</returns>
    public Task<string?> WriteAsync(string line)
    {
        var awaited = new Line(BytesOf(line), new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lines)
            Enqueue(awaited);

        return awaited.Outcome!.Task;
    }

    /// <summary>Waits until all lines are written, or until the reader makes no progress within the time-out.</summary>
    /// <returns>A description of the lines that were dropped or are still queued; null if there are none.</returns>
    public string? Drain(TimeSpan stallTimeout)
    {
        lock (_lines)
        {
            while (_lines.Count > 0)
            {
                var written = _output.BytesWritten;
                if (!Monitor.Wait(_lines, stallTimeout) && _output.BytesWritten == written)
                    return Describe(_lost + _lines.Count, TooSlow);
            }

            return _lost > 0 ? Describe(_lost, _reason) : null;
        }
    }

    private static string Describe(long lines, string? reason) => $"{lines} {(lines == 1 ? "line was" : "lines were")} lost: {reason}";

    private byte[] BytesOf(string line) => Encoding.GetBytes(line + Environment.NewLine);

    private void Enqueue(Line line)
    {
        _lines.Enqueue(line);
        _queuedBytes += line.Bytes.Length;
        Monitor.PulseAll(_lines);
    }

    private void WriteAll()
    {
        while (true)
        {
            var line = WaitForLine();
            Remove(isWritten: TryWriteNotice() && _output.TryWrite(line));
        }
    }

    /// <summary>Returns the next line. It stays in the queue while it is written, so that <see cref="Drain"/> waits for it.</summary>
    private byte[] WaitForLine()
    {
        lock (_lines)
        {
            while (_lines.Count == 0)
                Monitor.Wait(_lines);

            return _lines.Peek().Bytes;
        }
    }

    private bool TryWriteNotice()
    {
        long lost;
        lock (_lines)
        {
            // The lines in a full queue precede the dropped ones, so the notice must wait for them.
            lost = _isFull ? 0 : _lostSinceNotice;
        }

        if (lost > 0 && !_output.TryWrite(BytesOf(_formatNotice(Describe(lost, _reason)))))
            return false;

        lock (_lines)
            _lostSinceNotice -= lost;

        return true;
    }

    private void Remove(bool isWritten)
    {
        lock (_lines)
        {
            var (bytes, outcome) = _lines.Dequeue();
            _queuedBytes -= bytes.Length;
            if (outcome is not null)
                outcome.SetResult(isWritten ? null : _output.Failure);
            else if (!isWritten && bytes.Length > 0)
                CountDropped(_output.Failure!);

            if (_isFull && _lines.Count == 0)
            {
                // An empty entry triggers the notice now, because the next line may be hours away.
                _isFull = false;
                _lines.Enqueue(new Line([]));
            }

            Monitor.PulseAll(_lines);
        }
    }

    private void CountDropped(string reason)
    {
        _reason = reason;
        _lost++;
        if (++_lostSinceNotice == 1)
            OnDropping?.Invoke(reason);
    }

    private readonly record struct Line(byte[] Bytes, TaskCompletionSource<string?>? Outcome = null);
}
