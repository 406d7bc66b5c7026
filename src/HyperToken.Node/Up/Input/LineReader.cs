using System.Text;
using System.Threading.Channels;
using HyperToken.Bootstrap;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;
using HyperToken.Transport;

namespace HyperToken.Node.Up.Input;

/// <summary>
/// Lines of a file or pipe. Reading from a pipe blocks, so a background thread does it. It reads ahead a little and ends with the
/// process. Blank lines are skipped.
/// </summary>
internal sealed class LineReader : ILineSource
{
    private const int ReadAheadLines = 64;
    private const int ReadAheadBytes = 16 << 20;
    private readonly Channel<(string? Line, string? Problem)> _lines = Channel.CreateUnbounded<(string?, string?)>();
    private readonly ReadCredit _readAheadCredit = new(ReadAheadLines, MemoryBudgets.ProcessShare.Scale(ReadAheadBytes));
    private readonly int _maxBytes;

    /// <param name="source">The file or pipe.</param>
    /// <param name="maxBytes">The longest line that can be broadcast. Longer ones are rejected while they are read.</param>
    public LineReader(Stream source, int maxBytes)
        : this(new BoundedLineReader(source, maxBytes), maxBytes)
    {
    }

    /// <inheritdoc cref="LineReader(Stream, int)"/>
    internal LineReader(TextReader source, int maxBytes)
        : this(new BoundedLineReader(source, maxBytes), maxBytes)
    {
    }

    private LineReader(BoundedLineReader lines, int maxBytes)
    {
        _maxBytes = maxBytes;
        new Thread(() => ReadAll(lines)) { IsBackground = true, Name = "lines" }.Start();
    }

    public async ValueTask<string?> ReadAsync(CancellationToken stop)
    {
        try
        {
            if (!await _lines.Reader.WaitToReadAsync(stop) || !_lines.Reader.TryRead(out var next))
                return null;

            _readAheadCredit.Release(next.Line?.Length ?? 0);
            return next.Line ?? throw new InputLineException(next.Problem!);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private void ReadAll(BoundedLineReader lines)
    {
        try
        {
            while (lines.Read() is { } line)
            {
                if (string.IsNullOrWhiteSpace(line) && !lines.IsTruncated)
                    continue;

                var problem = ProblemOf(line, lines.IsTruncated);
                Add(problem is null ? (line, null) : (null, $"line {lines.LineNumber} of the input was not broadcast: {problem}"));
            }
        }
        catch (UnauthorizedAccessException)
        {
            // nohup replaces the terminal with an unreadable file, which means that there is no input.
        }
        catch (OperationCanceledException)
        {
            // The program has closed its input. An incomplete last line is not broadcast.
        }
        catch (IOException unreadable)
        {
            Add((null, $"the input cannot be read after line {lines.LineNumber}: {unreadable.Message}"));
        }

        _lines.Writer.Complete();
    }

    private void Add((string? Line, string? Problem) next)
    {
        _readAheadCredit.AcquireAsync(next.Line?.Length ?? 0).AsTask().Wait();
        _lines.Writer.TryWrite(next);
    }

    private string? ProblemOf(string line, bool isTruncated)
    {
        if (isTruncated || Encoding.UTF8.GetByteCount(line) > _maxBytes)
            return $"it has more than {_maxBytes} bytes, the limit that hypertoken.broadcast.max-payload sets.";

        return UserTextFile.EncodingProblemOf(line) is { } problem ? $"it {problem}" : null;
    }
}
