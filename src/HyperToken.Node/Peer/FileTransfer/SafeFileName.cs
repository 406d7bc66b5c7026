using System.Text.RegularExpressions;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>Turns the name that a sender gave a file into one that is safe in any folder, on any system.</summary>
internal static partial class SafeFileName
{
    /// <summary>The maximum length of a name. File systems allow 255 bytes, and the name may get a numeric suffix.</summary>
    private const int MaxBytes = 240;

    /// <summary>
    /// Returns a name that has no path, has no leading dot (which would hide the file), and is not a Windows device name.
    /// </summary>
    public static string Of(string untrustedName)
    {
        var last = untrustedName[(untrustedName.LastIndexOfAny(['/', '\\']) + 1)..];
        var name = Shorten(Forbidden().Replace(last, "_")).Trim(' ', '.');
        return name.Length == 0 ? "file" : Device().IsMatch(name) ? $"_{name}" : name;
    }

    /// <summary>Truncates the part before the extension.</summary>
    private static string Shorten(string name)
    {
        var runes = name.EnumerateRunes().ToList();
        var extensionLength = Path.GetExtension(name).EnumerateRunes().Count();
        while (runes.Sum(rune => rune.Utf8SequenceLength) > MaxBytes)
            runes.RemoveAt(Math.Max(0, runes.Count - extensionLength - 1));

        return string.Concat(runes);
    }

    [GeneratedRegex(@"[\p{Cc}\p{Cf}<>:""|?*]")]
    private static partial Regex Forbidden();

    [GeneratedRegex(
        @"^(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9¹²³]) *(\.|$)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Device();
}
