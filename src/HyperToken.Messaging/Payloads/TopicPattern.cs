namespace HyperToken.Messaging.Payloads;

/// <summary>
/// Patterns as in NATS: dots divide a topic into words, <c>*</c> stands for one word, and a final <c>&gt;</c> for one or more.
/// </summary>
internal static class TopicPattern
{
    public const string SyntaxDescription = "words between dots, where * stands for one word and a final > for all the rest";

    public static bool IsValid(string pattern) =>
        pattern.Split('.') is var words && !words.Contains("") && !words.SkipLast(1).Contains(">");

    /// <summary>Whether some topic matches both patterns.</summary>
    public static bool Overlap(string one, string other)
    {
        var words = one.Split('.');
        var otherWords = other.Split('.');
        foreach (var pair in words.Zip(otherWords))
        {
            if (pair.First == ">" || pair.Second == ">")
                return true;
            if (pair.First != pair.Second && pair.First != "*" && pair.Second != "*")
                return false;
        }

        return words.Length == otherWords.Length;
    }

    public static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> topic)
    {
        // Each second, the log compares every durable topic with every subscription.
        if (!pattern.ContainsAny('*', '>'))
            return pattern.SequenceEqual(topic);

        var words = topic.Split('.');
        foreach (var wanted in pattern.Split('.'))
        {
            if (!words.MoveNext())
                return false;
            if (pattern[wanted] is ">")
                return true;
            if (pattern[wanted] is not "*" && !pattern[wanted].SequenceEqual(topic[words.Current]))
                return false;
        }

        return !words.MoveNext();
    }
}
