using HyperToken.Node.Reporting;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace HyperToken.Node.Up.Output;

/// <summary>Lines that are written over the <see cref="LiveView"/>, which is then drawn again below them.</summary>
internal sealed class ScrolledLines(IReadOnlyList<string> lines) : IRenderable
{
    // Erases the old view first, because a new line may be too short to cover it.
    private const string EraseToEndOfScreen = "\u001b[J";

    public Measurement Measure(RenderOptions options, int maxWidth) => new(maxWidth, maxWidth);

    public IEnumerable<Segment> Render(RenderOptions options, int maxWidth)
    {
        yield return Segment.Control(EraseToEndOfScreen);
        foreach (var line in lines.SelectMany(line => WrappedText.Wrap(line, maxWidth, hanging: 2)))
        {
            foreach (var segment in ((IRenderable)new Text(line)).Render(options, maxWidth))
                yield return segment;

            yield return Segment.LineBreak;
        }
    }
}
