using System.Text;
using System.Threading.Channels;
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

    /// <summary>A Unicode noncharacter, so no text contains it.</summary>
    private const char InvalidBytes = '\uFFFF';

    /// <summary>Marks invalid bytes, so that their line can be refused. An exception would cost the valid lines around it, too.</summary>
    private static readonly Encoding MarkingUtf8 = Encoding.GetEncoding(
        "utf-8", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback($"{InvalidBytes}"));

    private readonly Channel<(string? Line, string? Problem)> _lines = Channel.CreateUnbounded<(string?, string?)>();
    private readonly ReadCredit _readAheadCredit = new(ReadAheadLines, MemoryBudgets.ProcessShare.Scale(ReadAheadBytes));
    private readonly int _maxBytes;

    /// <param name="source">The file or pipe.</param>
    /// <param name="maxBytes">The longest line that can be broadcast. Longer ones are rejected while they are read.</param>
    public LineReader(Stream source, int maxBytes)
        : this(new StreamReader(source, MarkingUtf8), maxBytes)
    {
    }

    /// <inheritdoc cref="LineReader(Stream, int)"/>
    internal LineReader(TextReader source, int maxBytes)
    {
        _maxBytes = maxBytes;
        new Thread(() => ReadAll(source)) { IsBackground = true, Name = "lines" }.Start();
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

    private void ReadAll(TextReader source)
    {
        var number = 0;
        try
        {
            foreach (var line in LinesOf(source))
            {
                number++;

                // Concatenated files have byte-order marks in the middle.
                var text = line.TrimStart('\uFEFF');
                if (ProblemOf(line) is { } problem)
                    Add((null, $"line {number} of the input was not broadcast: it {problem}"));
                else if (!string.IsNullOrWhiteSpace(text))
                    Add((text, null));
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
            Add((null, $"the input cannot be read after line {number}: {unreadable.Message}"));
        }

        _lines.Writer.Complete();
    }

    /// <summary>
    /// <see cref="TextReader.ReadLine"/> has no limit. This returns a line as soon as it is too long, and skips the rest of it.
    /// </summary>
    private IEnumerable<string> LinesOf(TextReader source)
    {
        var line = new StringBuilder();
        for (var previous = 0; source.Read() is >= 0 and var next; previous = next)
        {
            var isSkipping = line.Length > _maxBytes;
            if (next is '\r' or '\n')
            {
                if (!isSkipping && (previous, next) is not ('\r', '\n'))
                    yield return line.ToString();

                line.Clear();
            }
            else if (!isSkipping)
            {
                line.Append((char)next);
                if (line.Length > _maxBytes)
                    yield return line.ToString();
            }
        }

        if (line.Length > 0 && line.Length <= _maxBytes)
            yield return line.ToString();
    }

    private void Add((string? Line, string? Problem) next)
    {
        _readAheadCredit.AcquireAsync(next.Line?.Length ?? 0).AsTask().Wait();
        _lines.Writer.TryWrite(next);
    }

    private string? ProblemOf(string line)
    {
        if (line.Length > _maxBytes || Encoding.UTF8.GetByteCount(line) > _maxBytes)
            return $"has more than {_maxBytes} bytes, the limit that hypertoken.broadcast.max-payload sets.";

        return line.Contains(InvalidBytes, StringComparison.Ordinal) ? InputFile.NotUtf8
            : line.Contains('\0', StringComparison.Ordinal) ? InputFile.HasZeroBytes
            : null;
    }
}
