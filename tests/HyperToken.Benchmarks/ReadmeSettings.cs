namespace HyperToken.Benchmarks;

/// <summary>The settings of README's example.</summary>
internal static class ReadmeSettings
{
    public const string Topic = "orders";
    public const string Group = "billing";

    public static string DurableWith(string[] otherTopics, bool isInMemory)
    {
        var entries = otherTopics.Prepend(Topic).Select(topic => $"{{topic = {topic}, in-memory = {(isInMemory ? "on" : "off")}}}");
        return $"hypertoken.topics.durable = [{string.Join(", ", entries)}]";
    }
}
