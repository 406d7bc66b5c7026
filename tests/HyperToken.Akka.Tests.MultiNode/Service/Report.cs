using System.Diagnostics;
using HyperToken.Overlay;

namespace HyperToken.MultiNode.Service;

/// <summary>An event in a process of the service.</summary>
/// <param name="At">Its time by the machine's monotonic clock, which all processes share.</param>
/// <param name="Process">The node and its life, such as <c>first-2</c>.</param>
/// <param name="Kind">One word for the event.</param>
/// <param name="Text">The details.</param>
internal sealed record Report(Instant At, string Process, string Kind, string Text = "")
{
    public static Instant Now => Instant.Zero + Stopwatch.GetElapsedTime(startingTimestamp: 0);

    public string Node => Process[..Process.LastIndexOf('-')];

    public static Report Parse(string process, string line) => line.Split('\t', 3) is [var micros, var kind, var text]
        ? new(new Instant(long.Parse(micros)), process, kind, text)
        : new(Now, process, "unreadable", line);

    public override string ToString() => FormattableString.Invariant($"{At.Micros / 1e6:0.000} {Process} {Kind} {Text}");
}

/// <summary>Writes the lines that <see cref="Report.Parse"/> reads.</summary>
internal sealed class Reports(TextWriter output)
{
    public void Write(string kind, object? text = null) => Write(Report.Now, kind, text);

    public void Write(Instant at, string kind, object? text = null) =>
        output.WriteLine($"{at.Micros}\t{kind}\t{text?.ToString()?.ReplaceLineEndings(" ")}");
}
