namespace HyperToken.Node.Reporting;

/// <summary>Breaks long lines between words. The text of a second column stays in its column.</summary>
internal static class WrappedText
{
    /// <summary>The width limit: longer lines are hard to read, however wide the terminal is.</summary>
    private const int MaxWidth = 120;

    /// <summary>The width for redirected output. Most terminals show at least this many characters.</summary>
    private const int PipeWidth = 80;

    /// <summary>How many characters a line of standard output holds.</summary>
    public static int Width => Console.IsOutputRedirected ? PipeWidth : Math.Clamp(Console.WindowWidth, PipeWidth / 2, MaxWidth);

    /// <summary>Writes a text, wrapping the lines that are too long.</summary>
    public static void Write(TextWriter output, string text)
    {
        foreach (var line in text.ReplaceLineEndings("\n").Split('\n').SelectMany(line => Wrap(line, Width)))
            output.WriteLine(line);
    }

    /// <summary>Wraps one line.</summary>
    /// <param name="line">The line.</param>
    /// <param name="width">The maximum line length. Only a single longer word can exceed it.</param>
    /// <param name="hanging">The extra indent of continuation lines, if there is no second column.</param>
    public static IEnumerable<string> Wrap(string line, int width, int hanging = 0)
    {
        var start = line.Length - line.TrimStart().Length;
        var indent = new string(' ', SecondColumn(line, start) is { } column && column <= width * 2 / 3 ? column : start + hanging);
        while (line.Length > width && BreakOf(line, start, width) is > 0 and var end)
        {
            yield return line[..end].TrimEnd();
            line = indent + line[end..].TrimStart();
            start = indent.Length;
        }

        yield return line;
    }

    /// <summary>Returns the start of the second column, which follows two or more spaces.</summary>
    private static int? SecondColumn(string line, int start)
    {
        var gap = line.IndexOf("  ", start, StringComparison.Ordinal);
        return gap < 0 ? null : line.Length - line[gap..].TrimStart().Length;
    }

    /// <summary>
    /// The last space that keeps the line short enough, or else the first one after a word that is too long; -1: there is none.
    /// </summary>
    private static int BreakOf(string line, int start, int width)
    {
        var last = line.LastIndexOf(' ', width);
        return last > start ? last : line.IndexOf(' ', Math.Max(start, width));
    }
}
