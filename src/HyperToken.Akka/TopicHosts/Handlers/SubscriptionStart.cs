namespace HyperToken;

/// <summary>Where a named subscription begins the first time. Once it has a cursor, it resumes from there.</summary>
public readonly record struct SubscriptionStart
{
    private SubscriptionStart(DateTimeOffset time) => Time = time;

    /// <summary>Starts with the messages that are published from now on. This is the default.</summary>
    /// <remarks>On a durable topic it means the topic's beginning. Use <see cref="At"/> to skip earlier messages there.</remarks>
    public static SubscriptionStart Now => default;

    /// <summary>Starts with the oldest messages that any peer retains.</summary>
    public static SubscriptionStart Beginning => new(DateTimeOffset.MinValue);

    internal DateTimeOffset? Time { get; }

    /// <summary>Starts with the messages since a time by this machine's clock. A time in the future means now.</summary>
    public static SubscriptionStart At(DateTimeOffset time) => new(time);
}
