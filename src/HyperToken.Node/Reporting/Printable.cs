namespace HyperToken.Node.Reporting;

/// <summary>Prevents untrusted text from injecting terminal control sequences.</summary>
internal static class Printable
{
    /// <summary>The text with a dot for every control character.</summary>
    public static string Of(string text) =>
        !text.Any(char.IsControl) ? text : string.Create(text.Length, text, static (to, from) =>
        {
            for (var i = 0; i < to.Length; i++)
                to[i] = char.IsControl(from[i]) ? '·' : from[i];
        });
}
