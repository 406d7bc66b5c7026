namespace HyperToken.Node.CommandLine;

/// <summary>Recognizes misspelt names of commands, options and settings. It ignores case, hyphens and underscores.</summary>
internal static class Spelling
{
    private const int LettersPerEdit = 5;
    private const int MinAbbreviationLength = 3;

    public static bool IsMisspellingOf(string word, string intended) =>
        EditDistance(LettersOf(word), LettersOf(intended)) <= Math.Max(1, LettersOf(intended).Length / LettersPerEdit);

    /// <summary>Returns the closest name that a word abbreviates, or else misspells, or null. So "pub" is "publish", not "put".</summary>
    public static string? FindIntended(string word, IEnumerable<string> names)
    {
        var letters = LettersOf(word);
        return names.Where(name => IsMisspellingOf(word, name) || IsAbbreviationOf(letters, name))
            .MinBy(name => (!IsAbbreviationOf(letters, name), EditDistance(letters, LettersOf(name))));
    }

    private static bool IsAbbreviationOf(string letters, string name) =>
        letters.Length >= MinAbbreviationLength && LettersOf(name).StartsWith(letters, StringComparison.Ordinal);

    private static string LettersOf(string name) => string.Concat(name.Where(letter => letter is not ('-' or '_'))).ToLowerInvariant();

    /// <summary>Counts insertions, deletions, replacements and swaps of neighbours (optimal string alignment).</summary>
    private static int EditDistance(string one, string other)
    {
        var beforePrevious = Array.Empty<int>();
        var previous = Enumerable.Range(0, other.Length + 1).ToArray();
        for (var i = 1; i <= one.Length; i++)
        {
            var row = new int[other.Length + 1];
            row[0] = i;
            for (var j = 1; j <= other.Length; j++)
            {
                var replaced = previous[j - 1] + (one[i - 1] == other[j - 1] ? 0 : 1);
                row[j] = Math.Min(replaced, Math.Min(previous[j], row[j - 1]) + 1);
                if (i > 1 && j > 1 && one[i - 1] == other[j - 2] && one[i - 2] == other[j - 1])
                    row[j] = Math.Min(row[j], beforePrevious[j - 2] + 1);
            }

            beforePrevious = previous;
            previous = row;
        }

        return previous[^1];
    }
}
