namespace HyperToken.Overlay;

internal static class Durations
{
    /// <summary>Distance alone may explain a round trip of this length.</summary>
    public static readonly TimeSpan IdleRoundTrip = TimeSpan.FromMilliseconds(500);

    public static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    public static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
