using System.Text;

#if !SIMULATION
namespace HyperToken.Common.UserInput;
#else
namespace HyperToken.Simulation.UserInput;
#endif

/// <summary>Reads the files that users name, up to a limit: a wrong path may lead to a huge file or an endless device.</summary>
internal static class InputFile
{
    public const int MaxBytes = 1 << 20;

    /// <summary>Describes a text in another encoding, as a sentence without its subject.</summary>
    public const string NotUtf8 = "is not UTF-8. Save the text as UTF-8, or as UTF-16 with a byte-order mark.";

    /// <summary>Describes UTF-16 without a byte-order mark, which is valid UTF-8 as long as it holds only ASCII.</summary>
    public const string HasZeroBytes = "contains zero bytes. If the text is UTF-16, save it with a byte-order mark, or as UTF-8.";

    /// <summary>Throws on invalid bytes. Without a byte-order mark of its own, a reader would replace it when a file has one.</summary>
    public static Encoding StrictUtf8 { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <exception cref="InputFileException">The file is too large.</exception>
    public static byte[] ReadBytes(string path)
    {
        // Pipes and devices have no length, so count while reading.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var content = new MemoryStream();
        var block = new byte[4096];
        while (file.Read(block) is > 0 and var count)
        {
            content.Write(block, 0, count);
            if (content.Length > MaxBytes)
                throw new InputFileException($"it is larger than {MaxBytes >> 20} MiB.");
        }

        return content.ToArray();
    }

    /// <summary>Returns the text with line feeds as line ends, and without the inner byte-order marks of concatenated files.</summary>
    /// <exception cref="InputFileException">The file is too large, or is no text.</exception>
    public static string ReadText(string path)
    {
        using var reader = new StreamReader(new MemoryStream(ReadBytes(path)), StrictUtf8);
        try
        {
            var text = reader.ReadToEnd();
            if (text.Contains('\0', StringComparison.Ordinal))
                throw new InputFileException($"it {HasZeroBytes}");

            // ReplaceLineEndings would also replace U+2028, which a JSON string may contain.
            return text.Replace("\r\n", "\n", StringComparison.Ordinal)
                .Replace('\r', '\n')
                .Replace("\n\uFEFF", "\n", StringComparison.Ordinal);
        }
        catch (DecoderFallbackException)
        {
            throw new InputFileException($"it {NotUtf8}");
        }
    }
}

/// <summary>A file is too large, or is no text. The message continues a sentence that has named the file.</summary>
internal sealed class InputFileException(string message) : IOException(message);
