namespace HyperToken;

/// <summary>Where a named subscription begins the first time. Once it has a cursor, it goes on from there.</summary>
public readonly record struct SubscriptionStart
{
    private SubscriptionStart(DateTimeOffset time) => Time = time;

    /// <summary>With the messages that are published from now on. This is the default.</summary>
    public static SubscriptionStart Now => default;

    /// <summary>With the oldest messages that any peer keeps.</summary>
    public static SubscriptionStart Beginning => new(DateTimeOffset.MinValue);

    internal DateTimeOffset? Time { get; }

    /// <summary>With the messages since a time by this machine's clock. A time in the future means now.</summary>
    public static SubscriptionStart At(DateTimeOffset time) => new(time);
}
