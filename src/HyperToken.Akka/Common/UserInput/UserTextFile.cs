using System.Text;

#if SIMULATION
namespace HyperToken.Simulation.UserInput;
#else
namespace HyperToken.Common.UserInput;
#endif

/// <summary>Decodes users' text files. It supports UTF-8, and UTF-16 with a byte-order mark, and reports other encodings.</summary>
internal static class UserTextFile
{
    /// <summary>Marks bytes that are invalid in the file's encoding. It is a Unicode noncharacter, so no text contains it.</summary>
    private const char Undecodable = '\uFFFF';

    /// <summary>Decodes UTF-8, and marks other bytes so that <see cref="EncodingProblemOf"/> finds them.</summary>
    public static Encoding Utf8 { get; } = Encoding.GetEncoding(
        "utf-8", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback($"{Undecodable}"));

    /// <summary>
    /// Reads a file and normalizes its line endings to line feeds. Removes the inner byte-order marks of concatenated files.
    /// </summary>
    public static string Read(string path) => File.ReadAllText(path, Utf8)
        .Replace("\r\n", "\n", StringComparison.Ordinal)
        .Replace('\r', '\n')
        .Replace("\n\uFEFF", "\n", StringComparison.Ordinal);

    /// <summary>Describes a text's encoding problem as a sentence without a subject; null if there is no problem.</summary>
    public static string? EncodingProblemOf(string text) =>
        text.Contains(Undecodable, StringComparison.Ordinal) ? "is not UTF-8. Save the text as UTF-8, or as UTF-16 with a byte-order mark."
        : text.Contains('\0', StringComparison.Ordinal)
            ? "contains zero bytes. If the text is UTF-16, save it with a byte-order mark, or as UTF-8."
        : null;

    /// <summary>Replaces undecodable bytes with U+FFFD, for text that is used despite the errors.</summary>
    public static string ReplaceUndecodable(string text) => text.Replace(Undecodable, '\uFFFD');

    /// <summary>Names the first line with a wrong encoding, and the remedy; null if there is none.</summary>
    public static string? FindUndecodableLine(string text) =>
        text.Split('\n')
            .Select((line, index) => EncodingProblemOf(line) is { } problem ? $"line {index + 1} {problem}" : null)
            .OfType<string>()
            .FirstOrDefault();
}
