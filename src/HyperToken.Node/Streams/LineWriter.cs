using System.Text;

namespace HyperToken.Node.Streams;

/// <summary>Replaces a standard stream, and passes each complete line to a callback.</summary>
internal sealed class LineWriter(Action<string> write) : TextWriter
{
    private readonly StringBuilder _partialLine = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void WriteLine(string? value)
    {
        write(_partialLine + value);
        _partialLine.Clear();
    }

    public override void Write(char value)
    {
        if (value != '\n')
        {
            _partialLine.Append(value);
            return;
        }

        write(_partialLine.ToString().TrimEnd('\r'));
        _partialLine.Clear();
    }
}
