using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Overlay.Handshake;

namespace HyperToken.Configuration;

/// <summary>Reads a list that is written as one text, as it has to be in an environment variable.</summary>
internal static class ListText
{
    private static readonly string[] TopicLists = [DurableTopicsSetting.Path, "hypertoken.topics.selective"];
    private static readonly string[] SecretLists = ["hypertoken.network-secret", "hypertoken.relay.client-token"];

    /// <summary>Splits <c>a,b</c>, <c>a, b</c> or <c>["a", "b"]</c>.</summary>
    public static string[] Split(string text)
    {
        var entries = text is ['[', .. var inner, ']'] ? inner : text;
        return [.. entries.Split(',', StringSplitOptions.TrimEntries).Select(entry => entry.Trim('"')).Where(entry => entry.Length > 0)];
    }

    /// <summary>Splits a text of topics. Without a comma it is one name, which may have brackets or spaces of its own.</summary>
    public static string[] SplitTopics(string text) => text.Contains(',', StringComparison.Ordinal) ? Split(text) : [text];

    /// <summary>Warns of topics and secrets that look like lists. Other settings refuse such a text, but here it is valid.</summary>
    public static IEnumerable<string> FindMistakesIn(Config config)
    {
        foreach (var path in TopicLists.Where(config.HasPath))
        {
            var value = config.GetValue(path);
            var suspect = value.IsArray()
                ? value.GetArray().Select(NameOf).FirstOrDefault(name => name.AsSpan().ContainsAny(",;"))
                : SplitTopics(value.GetString() ?? "").FirstOrDefault(name => name.AsSpan().ContainsAny("; ["));
            if (suspect is not null)
                yield return $"""{path} names one topic, '{suspect}'. For several, write ["a", "b"] in a file, or a,b in a variable.""";
        }

        foreach (var path in SecretLists)
        {
            if (config.GetValue(path)?.GetString() is { } text && !text.Contains(' ', StringComparison.Ordinal)
                && text.Split(',') is [_, _, ..] parts && parts.All(part => part.Length >= NetworkSecret.MinLength))
                yield return $"{path} is one secret that contains a comma. For several, put a space between them instead.";
        }
    }

    private static string? NameOf(HoconValue entry) => (entry.IsObject() ? entry.GetChildObject("topic") : entry)?.GetString();
}
