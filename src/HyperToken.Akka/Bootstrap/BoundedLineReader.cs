using System.Text;
using HyperToken.Common.UserInput;

namespace HyperToken.Bootstrap;

/// <summary>
/// Reads lines in UTF-8, or in UTF-16 with a byte-order mark, with any line endings. It truncates a line that is too long and returns it at
/// once, so a file without line endings does not fill the memory.
/// </summary>
internal sealed class BoundedLineReader
{
    private const char ByteOrderMark = '\uFEFF';

    private readonly TextReader _source;
    private readonly int _maxLength;

    /// <summary>Holds one character. A larger read could block on a pipe, and delay a line that is already complete.</summary>
    private readonly char[] _read = new char[1];
    private readonly StringBuilder _line = new();
    private int _next;
    private int _end;
    private bool _isSkippingRestOfLine;
    private bool _isAfterCarriageReturn;

    /// <param name="source">The text.</param>
    /// <param name="maxLength">How many characters of a line to return at most.</param>
    public BoundedLineReader(Stream source, int maxLength)
        : this(new StreamReader(source, UserTextFile.Utf8), maxLength)
    {
    }

    /// <inheritdoc cref="BoundedLineReader(Stream, int)"/>
    public BoundedLineReader(TextReader source, int maxLength)
    {
        _source = source;
        _maxLength = maxLength;
    }

    /// <summary>The number of the line that was returned last, from 1.</summary>
    public int LineNumber { get; private set; }

    /// <summary>Whether the last line was too long, and only its beginning was returned.</summary>
    public bool IsTruncated => _isSkippingRestOfLine;

    /// <summary>Waits for the next line. Returns null at the end.</summary>
    /// <exception cref="IOException">The text cannot be read.</exception>
    public string? Read()
    {
        _line.Clear();
        while (Fill())
        {
            var read = _read.AsSpan(_next.._end);
            var length = read.IndexOfAny('\r', '\n');
            var part = length < 0 ? read : read[..length];
            if (!_isSkippingRestOfLine && _line.Length + part.Length > _maxLength)
            {
                var remaining = _maxLength - _line.Length;
                _line.Append(part[..remaining]);
                _next += remaining;
                _isSkippingRestOfLine = true;
                return Take();
            }

            if (!_isSkippingRestOfLine)
                _line.Append(part);

            _next += part.Length;
            if (length < 0)
                continue;

            _isAfterCarriageReturn = _read[_next++] == '\r';
            if (!_isSkippingRestOfLine)
                return Take();

            _isSkippingRestOfLine = false;
        }

        _isSkippingRestOfLine = false;
        return _line.Length > 0 ? Take() : null;
    }

    /// <summary>Fills the buffer, skipping a line feed after a carriage return. Returns false at the end of the input.</summary>
    private bool Fill()
    {
        while (true)
        {
            if (_next == _end)
            {
                _next = 0;
                _end = _source.Read(_read, 0, _read.Length);
            }

            if (_end == 0)
                return false;
            if (!_isAfterCarriageReturn || _read[_next] != '\n')
                break;

            _isAfterCarriageReturn = false;
            _next++;
        }

        _isAfterCarriageReturn = false;
        return true;
    }

    private string Take()
    {
        LineNumber++;

        // Concatenated files have byte-order marks in the middle.
        return _line.ToString().TrimStart(ByteOrderMark);
    }
}
