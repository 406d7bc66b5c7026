using System.Text;

namespace HyperToken.Overlay.Identity;

/// <summary>The rule for names that an application chooses, and that peers hash: those of records and channels.</summary>
internal static class Names
{
    public const int MaxBytes = 256;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns why a text is no name, or null if it is one.</summary>
    /// <param name="name">The text.</param>
    /// <param name="subject">The thing that it names, such as "record".</param>
    public static string? FindProblem(string name, string subject)
    {
        try
        {
            var length = StrictUtf8.GetByteCount(name);
            return length is > 0 and <= MaxBytes
                ? null
                : $"The name of a {subject} must have 1 to {MaxBytes} bytes in UTF-8, but this one has {length}.";
        }
        catch (EncoderFallbackException)
        {
            // Two such names could have the same bytes.
            return $"The name of a {subject} must be valid Unicode, but this one has half of a surrogate pair.";
        }
    }
}
