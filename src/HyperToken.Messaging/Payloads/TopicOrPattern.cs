namespace HyperToken.Messaging.Payloads;

/// <summary>
/// The topic of a named subscription or a group, which may stand for a pattern. A line break before a pattern keeps it apart from the topic
/// of the same name, in files and registries too.
/// </summary>
internal static class TopicOrPattern
{
    public static string OfPattern(string pattern) => $"\n{pattern}";

    /// <summary>Returns the pattern that a topic stands for, or null if it is a single topic.</summary>
    public static string? PatternOf(string topic) => topic is ['\n', .. var pattern] && HasWildcard(pattern) ? pattern : null;

    /// <summary>Returns the topic or the pattern as the user wrote it.</summary>
    public static string ToDisplayName(string topic) => PatternOf(topic) ?? topic;

    public static bool HasWildcard(string name) => TopicPattern.IsValid(name) && name.Split('.').Any(word => word is "*" or ">");
}
