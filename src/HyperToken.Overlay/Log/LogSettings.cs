namespace HyperToken.Overlay.Log;

/// <summary>The settings of a peer's log. <c>hypertoken.log</c> in <c>reference.conf</c> explains them.</summary>
internal sealed record LogSettings
{
    public string? Path { get; init; }

    public TimeSpan KeepFor { get; init; } = TimeSpan.FromDays(1);

    public long KeepBytes { get; init; } = 1L << 30;

    public bool Sync { get; init; } = true;

    public string NodeName { get; init; } = "";

    /// <summary>Null unless the user has set it.</summary>
    public int? MaxUnconfirmed { get; init; }

    /// <summary>The maximum number of unconfirmed messages of an actor or a stream.</summary>
    public int SubscriberWindow => MaxUnconfirmed ?? 64;

    public TimeSpan ConfirmTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan GapTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public int ReplayBytesPerSecond { get; init; } = 16 << 20;

    /// <summary>A stream is remembered for longer than its messages are kept, so that their loss can be reported.</summary>
    public TimeSpan RememberFor => KeepFor + TimeSpan.FromDays(1);
}
