namespace HyperToken.Benchmarks;

/// <summary>The settings of README's example.</summary>
internal static class ReadmeSettings
{
    public const string Topic = "orders";
    public const string Group = "billing";

    /// <summary>What every Akka node of <c>orders</c> and <c>publish</c> has, with or without a durable topic.</summary>
    public const string Hocon = "hypertoken.topics.fast-json = on";

    public static string DurableWith(string[] otherTopics) => $"hypertoken.topics.durable = [{string.Join(", ", [Topic, .. otherTopics])}]";
}
