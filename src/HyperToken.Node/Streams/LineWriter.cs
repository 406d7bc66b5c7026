using System.Text;

namespace HyperToken.Node.Streams;

/// <summary>Replaces a standard stream, and passes each complete line to a callback.</summary>
internal sealed class LineWriter(Action<string> write) : TextWriter
{
    private readonly StringBuilder _begun = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void WriteLine(string? value)
    {
        write(_begun + value);
        _begun.Clear();
    }

    public override void Write(char value)
    {
        if (value != '\n')
        {
            _begun.Append(value);
            return;
        }

        write(_begun.ToString().TrimEnd('\r'));
        _begun.Clear();
    }
}
