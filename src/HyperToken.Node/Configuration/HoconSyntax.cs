using System.Text.RegularExpressions;

namespace HyperToken.Node.Configuration;

/// <summary>
/// Finds common HOCON mistakes and their line numbers. Akka.NET's parser reports no line numbers, silently misreads some mistakes, and
/// loops until it runs out of memory on some mistakes inside lists.
/// </summary>
internal sealed partial class HoconSyntax
{
    /// <summary>Akka.NET's parser needs memory in proportion to the square of the depth.</summary>
    public const int MaxDepth = 64;

    private const string Reserved = @"$`^?!@*&\";
    private const string NoValue = "has no value; settings look like NAME = VALUE, sections like NAME { … }, and comments begin with #";
    private const string NeedsQuotes = "has a value with ':' or '='; put it in double quotes, as in \"https://a.example\"";

    /// <summary>Matches the start of a line, unless an <c>=</c> or <c>:</c> before it still awaits its value.</summary>
    private const string StartOfKeyLine = @"^(?<![=:]\s*)[ \t]*";

    private static readonly (string Pattern, string Problem)[] MistakesOutsideLists =
    [
        (StartOfKeyLine + @"\[", "begins a section with [, as INI files do; write NAME { … }"),

        // A name that no =, : or { follows.
        (StartOfKeyLine + @"(?!include\b)[^\s=:{}\[,][^\n=:{}\[]*$(?!\s*[=:{])", NoValue),

        // A line that ends in = or :, followed by the next setting.
        (@"[=:][ \t]*\n\s*[\w.-]+[ \t]*[=:{]", NoValue),
        (@"[=:][^\n=:{}\[,]*[=:]", NeedsQuotes),
        (@"[=:][ \t]*['‘“„]", "has quotes that become a part of the value; write \"…\""),
    ];

    private readonly List<(int At, string Problem)> _mistakes = [];

    /// <param name="hocon">The text, with line feeds as line ends.</param>
    public HoconSyntax(string hocon)
    {
        var bare = CommentOrString().Replace(hocon, CheckAndMask);

        // Each dot in a name opens a section, too.
        foreach (var part in NameOrValue().EnumerateMatches(bare))
            IsTooDeep |= bare.AsSpan(part.Index, part.Length).Count('.') > MaxDepth;

        var masked = CheckAndMaskLists(bare);
        foreach (var (pattern, problem) in MistakesOutsideLists)
        {
            if (Regex.Match(masked, pattern, RegexOptions.Multiline) is { Success: true } found)
                _mistakes.Add((found.Index, problem));
        }

        FirstMistake = _mistakes.OrderBy(mistake => mistake.At)
            .Select(mistake => $"line {LineAt(hocon, mistake.At)} {mistake.Problem}")
            .FirstOrDefault();
    }

    /// <summary>Describes the first mistake, with its line number and its fix; null if there is none.</summary>
    public string? FirstMistake { get; }

    /// <summary>Whether a malformed list would send Akka.NET's parser into an infinite loop.</summary>
    public bool HasBrokenList { get; private set; }

    /// <summary>Whether brackets, or the parts of one name, are nested deeper than <see cref="MaxDepth"/>.</summary>
    public bool IsTooDeep { get; private set; }

    /// <summary>Returns the one-based line number of a position.</summary>
    public static int LineAt(string text, int position) => 1 + text.AsSpan(0, position).Count('\n');

    /// <summary>
    /// Masks a comment, a quoted string or a substitution, so that its characters do not count as syntax. Positions are preserved.
    /// </summary>
    private string CheckAndMask(Match part)
    {
        var quoted = part.Groups["quoted"].Value;
        if (quoted.Contains('\n', StringComparison.Ordinal))
            _mistakes.Add((part.Index, "opens a double quote and does not close it"));
        else if (Escape().Replace(quoted, "").Contains('\\', StringComparison.Ordinal))
            _mistakes.Add((part.Index, @"has a backslash; write it twice, as in ""C:\\data"""));

        return new string(part.Groups["comment"].Success ? ' ' : '_', part.Length);
    }

    /// <summary>Finds reserved characters and unclosed lists. Masks list entries, which would look like names without a value.</summary>
    private string CheckAndMaskLists(string text)
    {
        var masked = text.ToCharArray();
        var opened = new Stack<int>();
        for (var at = 0; at < text.Length; at++)
        {
            var isInList = opened.TryPeek(out var start) && text[start] == '[';
            switch (text[at])
            {
                case '{' or '[':
                    opened.Push(at);
                    IsTooDeep |= opened.Count > MaxDepth;
                    break;
                case ']' when isInList:
                    masked.AsSpan((opened.Pop() + 1)..at).Fill('_');
                    break;
                case '}' when isInList:
                    HasBrokenList = true;
                    break;
                case '}':
                    opened.TryPop(out _);
                    break;
                case ':' or '=' when isInList:
                    _mistakes.Add((at, NeedsQuotes));
                    HasBrokenList = true;
                    break;
                case var character when Reserved.Contains(character, StringComparison.Ordinal):
                    _mistakes.Add((at, $"has a '{character}'; put the value in double quotes"));
                    HasBrokenList |= isInList;
                    break;
            }
        }

        _mistakes.AddRange(opened.Where(at => text[at] == '[').Select(at => (at, "opens a list that no ] closes")));
        return new string(masked);
    }

    /// <summary>Matches a comment, a quoted string or a substitution. The slashes in an unquoted URL do not start a comment.</summary>
    [GeneratedRegex("""(?<comment>(#|(?<!:)//).*)|"{3}[\s\S]*?"{3}|(?<quoted>"(\\[\s\S]|[^"\\])*"?)|\$\{[^}]*\}""")]
    private static partial Regex CommentOrString();

    [GeneratedRegex(@"[^\n=:{}\[\],]+")]
    private static partial Regex NameOrValue();

    [GeneratedRegex("""\\(["\\/bfnrt]|u[0-9A-Fa-f]{4})""")]
    private static partial Regex Escape();
}
