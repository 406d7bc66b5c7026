using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Topics;

/// <summary>Tells a misspelt topic from another member of a family, such as <c>orders-1</c> and <c>orders-2</c>.</summary>
internal static class SimilarTopics
{
    /// <summary>Shorter words are often one letter apart on purpose, as <c>usd</c> and <c>usdt</c> are.</summary>
    private const int MinWordLength = 5;

    /// <summary>Returns the first topic or pattern that was probably meant, or null.</summary>
    public static string? Find(string topic, IEnumerable<string> known) =>
        known.FirstOrDefault(name => IsMisspelling(topic, FillWildcards(name, topic)));

    /// <summary>Puts the topic's own words in place of a pattern's wildcards, so that only the pattern's other words can differ.</summary>
    private static string FillWildcards(string name, string topic)
    {
        if (!name.AsSpan().ContainsAny('*', '>') || !TopicOrPattern.HasWildcard(name))
            return name;

        var words = topic.Split('.');
        return string.Join('.', name.Split('.').Select((wanted, i) => wanted switch
        {
            "*" when i < words.Length => words[i],
            ">" when i < words.Length => string.Join('.', words[i..]),
            _ => wanted,
        }));
    }

    private static bool IsMisspelling(string topic, string intended)
    {
        if (topic == intended)
            return false;

        var one = topic.AsSpan().Trim();
        var other = intended.AsSpan().Trim();
        return one.Equals(other, StringComparison.OrdinalIgnoreCase)
            || (one.Length >= other.Length ? IsOneSlipApart(one, other) : IsOneSlipApart(other, one));
    }

    private static bool IsOneSlipApart(ReadOnlySpan<char> longer, ReadOnlySpan<char> shorter)
    {
        if (longer.Length > shorter.Length + 1)
            return false;

        var at = 0;
        while (at < shorter.Length && AreSame(longer[at], shorter[at]))
            at++;

        if (at == longer.Length || !IsInLongWord(longer, at))
            return false;
        if (longer.Length > shorter.Length)
            return longer[(at + 1)..].Equals(shorter[at..], StringComparison.OrdinalIgnoreCase);
        if (char.IsDigit(shorter[at]))
            return false;

        return IsReplaced(longer, shorter, at) || AreSwapped(longer, shorter, at);
    }

    /// <summary>The last letter of a word does not count, because it often numbers a family: <c>shardA</c>, <c>shardB</c>.</summary>
    private static bool IsReplaced(ReadOnlySpan<char> one, ReadOnlySpan<char> other, int at)
    {
        var rest = one[(at + 1)..];
        var endsWord = rest.IsEmpty || !char.IsLetter(rest[0]);
        return !endsWord && rest.Equals(other[(at + 1)..], StringComparison.OrdinalIgnoreCase);
    }

    private static bool AreSwapped(ReadOnlySpan<char> one, ReadOnlySpan<char> other, int at) =>
        at + 1 < one.Length && AreSame(one[at], other[at + 1]) && AreSame(one[at + 1], other[at])
        && one[(at + 2)..].Equals(other[(at + 2)..], StringComparison.OrdinalIgnoreCase);

    /// <summary>A word with a digit is an id or a number. A separator belongs to the words on both of its sides.</summary>
    private static bool IsInLongWord(ReadOnlySpan<char> name, int at)
    {
        var start = at;
        while (start > 0 && char.IsLetterOrDigit(name[start - 1]))
            start--;

        var end = at + 1;
        while (end < name.Length && char.IsLetterOrDigit(name[end]))
            end++;

        return end - start >= MinWordLength && !name[start..end].ContainsAnyInRange('0', '9');
    }

    private static bool AreSame(char one, char other) => char.ToUpperInvariant(one) == char.ToUpperInvariant(other);
}
