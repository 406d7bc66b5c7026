using System.Text;

namespace HyperToken.Node.Streams;

/// <summary>
/// Writes lines on a thread of its own, so that a slow reader or a full disk never holds up an actor. It drops and counts the lines that find no room or
/// cannot be written, and writes a notice in their place as soon as it can.
/// </summary>
internal sealed class LineQueue
{
    private const string TooSlow = "the reader is too slow";
    private readonly Queue<Line> _lines = [];
    private readonly OutputStream _output;
    private readonly int _maxBytes;
    private readonly Func<string, string> _notice;
    private long _waitingBytes;
    private long _lost;
    private long _lostSinceNotice;
    private string? _reason;

    /// <summary>A full queue stays closed until it is empty. That makes one gap with one notice, instead of one after every line.</summary>
    private bool _isFull;

    /// <param name="output">Where the lines go.</param>
    /// <param name="maxBytes">The queue is full when so many bytes wait behind the line that is being written.</param>
    /// <param name="notice">Turns a sentence about lost lines into a line of this output.</param>
    public LineQueue(OutputStream output, int maxBytes, Func<string, string> notice)
    {
        (_output, _maxBytes, _notice) = (output, maxBytes, notice);
        new Thread(WriteAll) { IsBackground = true, Name = "output" }.Start();
    }

    public Encoding Encoding { get; init; } = Encoding.UTF8;

    /// <summary>Is told the reason when a gap begins. It must not block.</summary>
    public Action<string>? OnGap { get; init; }

    /// <summary>Queues a line or drops it, and never waits for the output.</summary>
    public void Add(string line)
    {
        var bytes = BytesOf(line);
        lock (_lines)
        {
            _isFull |= _lines.TryPeek(out var current) && _waitingBytes - current.Bytes.Length >= _maxBytes;
            if (_isFull)
                Lose(TooSlow);
            else
                Enqueue(new Line(bytes));
        }
    }

    /// <summary>Writes a line that is never dropped, because its caller waits for it before it has the next.</summary>
    /// <returns>Why the line could not be written; null if it was.</returns>
    public Task<string?> WriteAsync(string line)
    {
        var awaited = new Line(BytesOf(line), new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lines)
            Enqueue(awaited);

        return awaited.Outcome!.Task;
    }

    /// <summary>Waits until all lines are written, or until the reader has taken nothing for some time.</summary>
    /// <returns>A sentence about all lines that were lost or still wait; null if there are none.</returns>
    public string? Drain(TimeSpan patience)
    {
        lock (_lines)
        {
            while (_lines.Count > 0)
            {
                var written = _output.Written;
                if (!Monitor.Wait(_lines, patience) && _output.Written == written)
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
        _waitingBytes += line.Bytes.Length;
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
            // The gap of a full queue is behind its lines.
            lost = _isFull ? 0 : _lostSinceNotice;
        }

        if (lost > 0 && !_output.TryWrite(BytesOf(_notice(Describe(lost, _reason)))))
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
            _waitingBytes -= bytes.Length;
            if (outcome is not null)
                outcome.SetResult(isWritten ? null : _output.Failure);
            else if (!isWritten && bytes.Length > 0)
                Lose(_output.Failure!);

            if (_isFull && _lines.Count == 0)
            {
                // The empty entry has the notice written now: the next line may be hours away.
                _isFull = false;
                _lines.Enqueue(new Line([]));
            }

            Monitor.PulseAll(_lines);
        }
    }

    private void Lose(string reason)
    {
        _reason = reason;
        _lost++;
        if (++_lostSinceNotice == 1)
            OnGap?.Invoke(reason);
    }

    private readonly record struct Line(byte[] Bytes, TaskCompletionSource<string?>? Outcome = null);
}
