namespace HyperToken;

/// <summary>
/// Says where a loop, a source or a handler gets its messages, and what follows when one fails. Without a name, a group or a start, it gets
/// what is published from now on, and needs to confirm nothing.
/// </summary>
/// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
public sealed record SubscriptionOptions<T>
{
    /// <summary>The subscription's name on this node. With one, it goes on after a restart where it was.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// The name of a group in the whole network. One of its members gets each message, and the group goes on where it was.
    /// </summary>
    public string? Group { get; init; }

    /// <summary>Where it begins. For a name or a group, this counts only the first time.</summary>
    public SubscriptionStart Start { get; init; }

    /// <summary>
    /// Returns a message's key. Messages with equal keys are handled one after the other, in their publisher's order, and the others side
    /// by side. A null key asks for no order. Keys need value equality, as strings, numbers and records have it. The function has to be
    /// quick, and the same in all members of a group.
    /// </summary>
    public Func<T, object?>? OrderBy { get; init; }

    /// <summary>
    /// The most messages that are at work or unconfirmed at once, 1 to 1,024. With the default of 1 and no <see cref="OrderBy"/>, nothing
    /// overtakes a failed message outside a group.
    /// </summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>
    /// A message is parked when it has failed so often. By default it comes again for ever; without a name or a group, it is dropped after
    /// three attempts.
    /// </summary>
    public int? MaxAttempts { get; init; }

    /// <summary>The pause after the first failure, by default a second. It doubles with each further one.</summary>
    public TimeSpan Backoff { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest of those pauses, by default a minute.</summary>
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// An attempt has failed if it is not confirmed within this time after it began, or after <see cref="Confirmable.InProgress"/>. With a
    /// name or a group the default is <c>hypertoken.log.confirm-timeout</c>, and otherwise there is none.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// The most objects that wait for a subscription without a name, a group or a start. Further ones are dropped, and are a gap.
    /// </summary>
    public int BufferSize { get; init; } = 10_000;

    /// <summary>Hears of messages that are lost or cannot be read. The log warns of them in any case.</summary>
    public Action<SubscriptionGap>? OnGap { get; init; }

    /// <summary>Whether it has a cursor.</summary>
    internal bool KeepsPlace => Name is not null || Group is not null;
}
