namespace HyperToken.Peers;

/// <summary>When and how the log and <c>status</c> tell of a full line. <c>docker/alerts.yml</c> uses the same delay.</summary>
internal static class FullLine
{
    public const string Description = "This peer's line is full, or most of its receivers are overloaded: broadcasts wait for over "
        + "5 seconds. Add bandwidth or supernodes, or publish less.";

    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);
}
