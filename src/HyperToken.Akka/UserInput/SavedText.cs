using System.Text;

namespace HyperToken.UserInput;

/// <summary>Decodes text that people have saved, and finds what was saved in another encoding than UTF-8, or UTF-16 with a byte-order mark.</summary>
internal static class SavedText
{
    /// <summary>Stands for bytes that are no text in the file's encoding. Unicode sets this character aside, so no text contains it.</summary>
    private const char Undecodable = '\uFFFF';

    /// <summary>Decodes UTF-8, and marks other bytes so that <see cref="ProblemOf"/> finds them.</summary>
    public static Encoding Utf8 { get; } = Encoding.GetEncoding("utf-8", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback($"{Undecodable}"));

    /// <summary>Reads a file, with line feeds as line ends. Files that were joined have byte-order marks in the middle, which it removes.</summary>
    public static string Read(string path) => File.ReadAllText(path, Utf8)
        .Replace("\r\n", "\n", StringComparison.Ordinal)
        .Replace('\r', '\n')
        .Replace("\n\uFEFF", "\n", StringComparison.Ordinal);

    /// <summary>Says what is wrong with the encoding of a text, as a sentence without its subject; null if nothing is.</summary>
    public static string? ProblemOf(string text) =>
        text.Contains(Undecodable, StringComparison.Ordinal) ? "is not UTF-8. Save the text as UTF-8, or as UTF-16 with a byte-order mark."
        : text.Contains('\0', StringComparison.Ordinal) ? "contains zero bytes. If the text is UTF-16, save it with a byte-order mark, or as UTF-8."
        : null;

    /// <summary>Puts the usual replacement character where bytes could not be decoded, for a text that is used nevertheless.</summary>
    public static string ReplaceUndecodable(string text) => text.Replace(Undecodable, '\uFFFD');

    /// <summary>Names the first line with a wrong encoding, and the remedy; null if there is none.</summary>
    public static string? FindWrongLine(string text) =>
        text.Split('\n').Select((line, index) => ProblemOf(line) is { } problem ? $"line {index + 1} {problem}" : null).OfType<string>().FirstOrDefault();
}
