using HyperToken.Simulation;

namespace HyperToken.Node.Simulate.Progress;

/// <summary>Shows progress on one line of a terminal, which is overwritten each time.</summary>
internal sealed class ProgressLine(TextWriter terminal, Func<int> width) : IRunProgress
{
    private const string EraseToEndOfLine = "\u001b[K";
    private readonly ProgressText _text = new();

    public void Report(SimulationBatchProgress value) => Show(_text.UpdateAndFormat(value));

    public void Report(SearchProgress value) => Show(value.ToString());

    public void Keep(string line) => terminal.WriteLine($"\r{line}{EraseToEndOfLine}");

    public void End() => terminal.Write($"\r{EraseToEndOfLine}");

    private void Show(string line)
    {
        // A wrapped line cannot be overwritten.
        var maxLength = Math.Max(1, width() - 1);
        terminal.Write($"\r{(line.Length <= maxLength ? line : line[..maxLength])}{EraseToEndOfLine}");
        terminal.Flush();
    }
}
