namespace HyperToken;

/// <summary>
/// Configures where a loop, a source or a handler gets its messages, and what happens when a message fails. Without a name, a group or a
/// start, the subscriber receives the messages published from now on, and need not confirm them.
/// </summary>
/// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
public sealed record SubscriptionOptions<T>
{
    /// <summary>The subscription's name on this node. After a restart, a named subscription resumes where it left off.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// The network-wide name of a group. Each message goes to one member. After a restart, the group resumes where it left off.
    /// </summary>
    public string? Group { get; init; }

    /// <summary>Where the subscription starts. For a named subscription or a group, this applies only the first time.</summary>
    public SubscriptionStart Start { get; init; }

    /// <summary>
    /// Returns a message's key. Messages with equal keys are handled sequentially, in their publisher's order. Messages with different keys
    /// may be handled concurrently. A null key means no ordering. Keys need value equality, as strings, numbers and records have. The
    /// function must be fast, and the same in all members of a group.
    /// </summary>
    public Func<T, object?>? OrderBy { get; init; }

    /// <summary>
    /// The maximum number of messages that are being handled or unconfirmed at once, 1 to 1,024. With the default of 1 and no
    /// <see cref="OrderBy"/>, later messages wait while a failed one is retried, except in a group. A loop still takes one message at a
    /// time.
    /// </summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>
    /// The number of failed attempts after which a named subscription or a group parks a message (sets it aside for an operator); by
    /// default there is no limit. Any other subscription drops the message instead, by default after three attempts.
    /// </summary>
    public int? MaxAttempts { get; init; }

    /// <summary>The delay after the first failure, by default one second. It doubles with each further failure.</summary>
    public TimeSpan Backoff { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The limit up to which <see cref="Backoff"/> doubles, by default one minute. It does not shorten the first delay.</summary>
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// An attempt has failed if it is not confirmed within this time after it began, or after <see cref="Confirmable.InProgress"/>. With a
    /// name or a group the default is <c>hypertoken.log.confirm-timeout</c>, and otherwise there is none.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// The number of messages that a subscription without a name, a group or a start buffers. Further ones are dropped and reported as a
    /// gap.
    /// </summary>
    public int BufferSize { get; init; } = 10_000;

    /// <summary>Called when messages are lost or cannot be read. A warning is logged in any case.</summary>
    public Action<SubscriptionGap>? OnGap { get; init; }

    /// <summary>Whether the subscription has a cursor.</summary>
    internal bool IsDurable => Name is not null || Group is not null;
}
