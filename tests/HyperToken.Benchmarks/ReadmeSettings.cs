namespace HyperToken.Benchmarks;

/// <summary>The settings of README's example.</summary>
internal static class ReadmeSettings
{
    public const string Topic = "orders";
    public const string Group = "billing";

    /// <summary>Makes ordinary topics write their messages as README's durable topic does.</summary>
    public const string Hocon = "hypertoken.topics.fast-json = on";

    public static string DurableWith(string[] otherTopics, bool isInMemory)
    {
        var entries = otherTopics.Prepend(Topic).Select(topic => $"{{topic = {topic}, in-memory = {(isInMemory ? "on" : "off")}}}");
        return $"hypertoken.topics.durable = [{string.Join(", ", entries)}]";
    }
}
